import type { ShownVar } from './show-vars.ts';

/**
 * Finds the var that a role's error message refers to, or undefined if the user set no such var. Roles have their own
 * names for settings, so this matches a var's last key against the message's words: first in the role's section
 * (`containerd.extra` for the role containerd), then among top-level vars.
 */
export function findVarInMessage(vars: readonly ShownVar[], role: string, message: string): ShownVar | undefined {
  const section = role.replaceAll(/-(.)/g, (_, letter: string) => letter.toUpperCase());
  const words = new Set(message.match(/[A-Za-z][A-Za-z0-9]*/g));
  const countUnnamed = (path: string): number =>
    (path.match(/[A-Za-z][A-Za-z0-9]*/g) ?? []).filter((word) => !words.has(word)).length;
  // Of the same field in several entries of a map, the message means the entry that it names.
  const mentioned = vars
    .filter(({ origin, path }) => origin !== 'default' && words.has(path.split('.').at(-1) ?? ''))
    .toSorted((a, b) => countUnnamed(a.path) - countUnnamed(b.path));
  return (
    mentioned.find(({ path }) => path.startsWith(`${section}.`)) ?? mentioned.find(({ path }) => !path.includes('.'))
  );
}
