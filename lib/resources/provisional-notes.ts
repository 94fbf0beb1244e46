// The notes that a later step of the same run can make untrue. The engine holds them back until the run ends.

import type { AnyResource, Probe } from './contract.ts';
import { downloadOf } from './downloads.ts';
import { firewallProbe } from './firewall/state.ts';
import { nonEmptyLines } from './parse.ts';
import { hostnameRemedies } from './system/hostname-findings.ts';

export interface ProvisionalNote {
  /** Whether the note is untrue once this resource has changed the host, or would have. */
  readonly isResolvedBy: (resource: AnyResource) => boolean;
  /** Reads whether another change, such as a command, has made it untrue. */
  readonly isUntrue?: Probe<boolean>;
}

/** Returns undefined for any other note. */
export function findProvisionalNote(id: string | undefined, text: string, check: boolean): ProvisionalNote | undefined {
  if (id === 'firewall-inactive') return inactiveFirewall(text);
  // `--check` downloads nothing, so the sources stay unchecked.
  if (id === uncheckedSourcesId && !check) return uncheckedSources(text);
  return id === undefined ? undefined : hostnameNote(id, check);
}

/** `--check` cannot read the result, so it trusts any change of the files that the note names. */
function hostnameNote(id: string, check: boolean): ProvisionalNote | undefined {
  const remedy = hostnameRemedies.get(id);
  if (remedy === undefined) return undefined;

  return {
    isResolvedBy: ({ evidence }) => check && evidence?.paths.some((path) => path.startsWith(remedy.path)) === true,
    isUntrue: { script: remedy.print(), parse: (output) => !nonEmptyLines(output.toString()).includes(id) },
  };
}

const firewall = firewallProbe();

/** Returns undefined for a note about another host, whose text starts with that. */
function inactiveFirewall(text: string): ProvisionalNote | undefined {
  const name = (['ufw', 'firewalld'] as const).find((each) => text.startsWith(`${each} `));
  if (name === undefined) return undefined;

  const settings = ['firewall running', ...(name === 'firewalld' ? ['unit firewalld running'] : [])];
  return {
    isResolvedBy: ({ manages }) => settings.some((setting) => manages?.[setting] === 'true'),
    isUntrue: { script: firewall.script, parse: (output) => firewall.parse(output)[name]?.isActive === true },
  };
}

export const uncheckedSourcesId = 'download-unchecked';

export const describeUncheckedSources = (titles: readonly string[], reason: string): string =>
  `the sources of ${titles.join(', ')} cannot be checked yet: ${reason}`;

/** One download shows that the host can ask a source. If another of them fails, that is an error of its own. */
function uncheckedSources(text: string): ProvisionalNote {
  const titles = /^the sources of (.*?) cannot be checked yet: /.exec(text)?.[1]?.split(', ') ?? [];
  return { isResolvedBy: (resource) => titles.some((title) => title === downloadOf(resource)?.title) };
}
