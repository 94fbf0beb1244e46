import { baseVars, fiveHosts, type InventoryFixture } from '../../support/inventory.ts';

/** what is wrong · how it is written · what is said, first line · how it is to be mended, second line */
export type InvalidCase = readonly [name: string, given: InventoryFixture, said: string, fix?: string];

/** The base with one text replaced by another; it must be there. `more` comes at its end. */
export function replaceVars(from: string, to: string, more = ''): InventoryFixture {
  if (!baseVars.includes(from)) throw new Error(`the base has no '${from}'`);
  return { files: { 'all.yaml': baseVars.replace(from, to) + more } };
}

/** The base with more at its end. */
export const appendVars = (text: string): InventoryFixture => ({ files: { 'all.yaml': baseVars + text } });

/** The line after the base. */
export const appendedLine = baseVars.split('\n').length;

/** The five hosts, some of them changed. */
export function changeHosts(changes: Readonly<Record<string, object>>): InventoryFixture {
  const changed = Object.entries(fiveHosts).map(([name, entry]) => [name, { ...entry, ...changes[name] }] as const);
  return { hosts: Object.fromEntries(changed) };
}
