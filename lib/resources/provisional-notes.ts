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

/** Returns undefined for any other note, and for one about another host, whose text starts with that. */
export function findProvisionalNote(id: string | undefined, text: string): ProvisionalNote | undefined {
  const name = (['ufw', 'firewalld'] as const).find((each) => text.startsWith(`${each} `));
  if (id !== 'firewall-inactive' || name === undefined) return undefined;

  return {
    settings: ['firewall running', ...(name === 'firewalld' ? ['unit firewalld running'] : [])],
    isUntrue: { script: firewall.script, parse: (output) => firewall.parse(output)[name]?.isActive === true },
  };
}
