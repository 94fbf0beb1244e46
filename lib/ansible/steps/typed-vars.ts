// Ansible reads `-e wipe=false` as text, which is true in a condition. A step for a role or module gets konverge's value.

import { fault, reportFault } from '../../core/faults.ts';
import { getAtPath } from '../../core/objects.ts';
import { isSecret } from '../../core/secret.ts';
import type { Validation, VarsArgument } from '../../engine/batch-step.ts';
import type { LoadedInventory } from '../../inventory/index.ts';
import { toPlainValue, type VarTree } from '../../inventory/tree.ts';
import { omitUnknownVars } from '../../inventory/unknown-vars.ts';

/** Returns the vars of an argument that Ansible reads as text, and konverge does not. */
const listNonText = ({ text, tree }: VarsArgument): readonly (readonly [string, VarTree])[] =>
  /^\w+=/.test(text) ? [...tree.entries].filter(([, value]) => typeof toPlainValue(value) !== 'string') : [];

const listDeclaredValues = ({ hosts }: LoadedInventory, name: string): readonly unknown[] =>
  hosts.map(({ vars }) => getAtPath(omitUnknownVars(vars), [name])).filter((value) => value !== undefined);

/** Returns the vars of an argument that a schema declares with another type than text. */
export function selectTypedVars(argument: VarsArgument, inventory: LoadedInventory): Readonly<Record<string, unknown>> {
  const isTyped = (name: string): boolean =>
    listDeclaredValues(inventory, name).some((value) => typeof value !== 'string' && !isSecret(value));
  return Object.fromEntries(
    listNonText(argument).flatMap(([name, value]) => (isTyped(name) ? [[name, toPlainValue(value)]] : [])),
  );
}

/** Reports each `-e NAME=false` that stays text, because no schema declares the var. */
export function checkUndeclaredFlags({ vars, inventory }: Validation): void {
  if (inventory.source === undefined) return;
  for (const [name, value] of vars.flatMap(listNonText))
    if (toPlainValue(value) === false && listDeclaredValues(inventory, name).length === 0)
      reportFault(
        fault('false-as-text', {
          message: `-e ${name}=false gives Ansible steps the text 'false', for which \`when: ${name}\` is true`,
          fix: `pass -e '{ ${name}: false }', or declare ${name}: z.boolean() in hosts.ts`,
        }),
      );
}
