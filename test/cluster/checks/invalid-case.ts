import { baseVars, fiveHosts, type InventoryFixture } from '../../support/inventory.ts';

/** An invalid inventory, the start of its problem line, and a part of its fix line. */
export type InvalidCase = readonly [name: string, fixture: InventoryFixture, message: string, fix?: string];

/** Returns the base vars with `from` replaced by `to` and `more` appended. */
export function replaceVars(from: string, to: string, more = ''): InventoryFixture {
  if (!baseVars.includes(from)) throw new Error(`the base vars do not contain '${from}'`);
  return { files: { 'all.yaml': baseVars.replace(from, to) + more } };
}

/** Returns the base vars with `text` appended. */
export const appendVars = (text: string): InventoryFixture => ({ files: { 'all.yaml': baseVars + text } });

/** The line number of the first appended line. */
export const appendedLine = baseVars.split('\n').length;

/** Returns the five standard hosts with some fields changed. */
export function changeHosts(changes: Readonly<Record<string, object>>): InventoryFixture {
  const changed = Object.entries(fiveHosts).map(([name, entry]) => [name, { ...entry, ...changes[name] }] as const);
  return { hosts: Object.fromEntries(changed) };
}
