// The fact `fqdn`. It may need DNS, so it is gathered only for a program that can render Jinja.

import { type Script, sh } from '../../script/sh.ts';
import type { CommandResult } from '../contract.ts';
import type { Facts } from './facts.ts';

/** Resolves the host name and then its first address, as Python's `socket.getfqdn` does. getent exits with 2 if there is no entry. */
const fqdnScript = (): Script => sh`lookup() { timeout 2 getent "$@" || [ $? = 2 ]; }
found=$(lookup ahosts "$(uname -n)") || exit
[ -z "$found" ] || lookup hosts "\${found%%[[:space:]]*}"`;

let isRequested = false;
const fqdnByFacts = new WeakMap<Facts, string>();

export function requestFqdn(): void {
  isRequested = true;
}

/** Returns what to run in the round trip that gathers the facts. */
export const listFqdnScripts = (): readonly Script[] => (isRequested ? [fqdnScript()] : []);

/** Takes the result of the script, if it ran. The FQDN stays unknown if DNS was too slow or getent is missing. */
export function recordFqdn(facts: Facts, result: Pick<CommandResult, 'code' | 'stdout'> | undefined): void {
  if (result?.code !== 0) return;
  const [line = ''] = result.stdout.toString('utf8').split('\n', 1);
  const names = line.trim().split(/\s+/).slice(1);
  fqdnByFacts.set(facts, names.find((name) => name.includes('.')) ?? names[0] ?? facts.hostname);
}

export const getFqdn = (facts: Facts): string | undefined => fqdnByFacts.get(facts);
