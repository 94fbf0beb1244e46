// The notes that a later step of the same run can make untrue. The engine holds them back until the run ends.

import type { Probe } from './contract.ts';
import { firewallProbe } from './firewall/state.ts';

export interface ProvisionalNote {
  /** The note is untrue once a resource that `manages` one of these as `true` has changed the host, or would have. */
  readonly settings: readonly string[];
  /** Reads whether another change, such as a command, has made it untrue. */
  readonly isUntrue: Probe<boolean>;
}

const firewall = firewallProbe();

function parseIsActive(output: Buffer): boolean {
  const { ufw, firewalld } = firewall.parse(output);
  return ufw?.isActive === true || firewalld?.isActive === true;
}

/** By id. */
export const provisionalNotes: ReadonlyMap<string | undefined, ProvisionalNote> = new Map([
  [
    'firewall-inactive',
    {
      settings: ['firewall running', 'unit firewalld running'],
      isUntrue: { script: firewall.script, parse: parseIsActive },
    },
  ],
]);
