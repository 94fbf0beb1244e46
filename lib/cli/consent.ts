import { badInput } from '../core/errors.ts';
import type { HostView } from '../inventory/types.ts';
import type { Confirmation, PlaybookWithFlags } from './custom-flags.ts';
import type { Flags } from './flags.ts';
import { promptLine, type Terminal } from './prompts.ts';

/** The playbook's own question, where it has one. A check changes nothing, and need not ask. @throws BadInput */
export async function confirmRun<V>(
  { consent }: Pick<PlaybookWithFlags<string, V>, 'consent'>,
  hosts: { readonly played: readonly HostView<V>[]; readonly leaving: readonly HostView<V>[] },
  { check, json, custom: own }: Pick<Flags, 'check' | 'json' | 'custom'>,
): Promise<void> {
  if (check || consent === undefined) return;
  const terminal = process.stdin.isTTY && !json ? { input: process.stdin, output: process.stderr } : undefined;
  await requireConfirmation(consent(hosts.played, own, hosts.leaving), own['yes'], terminal);
}

/**
 * Returns when the name was given by `--yes`, or is typed now. `terminal` undefined: nobody can be asked.
 * @throws BadInput otherwise; nothing was contacted
 */
export async function requireConfirmation(
  { name, what }: Confirmation,
  given: unknown,
  terminal: Terminal | undefined,
): Promise<void> {
  const typed =
    given ?? (terminal && (await promptLine(terminal, `${what}.\nType ${name} to go on, anything else to stop: `)));
  if (typeof typed === 'string' && typed.trim() === name) return;
  const why = typed === undefined ? 'nobody has agreed to that' : `what was typed is not '${name}'`;
  throw badInput(`${what}: ${why}`, { fix: `if that is what you want: --yes ${name}` });
}
