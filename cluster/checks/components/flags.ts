import { type Component, componentFlags } from '../../../kube/kubeadm/component-flags.ts';
import type { ValueType } from '../../../kube/kubeadm/name-table.ts';
import { newestMinor } from '../../../kube/kubeadm/upstream-names.ts';
import type { Problem } from '../../../lib/index.ts';
import { getOwn } from '../../../lib/internal.ts';
import { at, type Path } from '../findings.ts';
import { duration, ipAddress, listOf, matching, parseBoolean, type Rule, type Rules, satisfying } from '../rules.ts';
import { checkName, type Vocabulary } from './names.ts';

export type Flags = Readonly<Record<string, string>>;

/** The flags that the vars give to one program. */
export interface FlagSet {
  readonly path: Path;
  readonly flags: Flags;
  readonly version: string;
}

export const flagsOf = (component: Component): Vocabulary<ValueType> => ({
  what: `a flag of ${component}`,
  names: componentFlags[component],
  newest: newestMinor,
});

/** How Go's flag packages parse each type. */
const syntax: Readonly<Partial<Record<ValueType, Rule>>> = {
  boolean: satisfying((text) => parseBoolean(text) !== undefined, 'a boolean', "write 'true' or 'false'"),
  integer: matching(/^[+-]?(?:0x[\da-f_]+|(?:0[ob])?\d[\d_]*)$/i, 'an integer', 'write only digits, without a unit'),
  number: satisfying((text) => text.trim() !== '' && Number.isFinite(Number(text)), 'a number', 'write only a number'),
  duration,
  address: ipAddress,
  pairs: listOf(matching(/=/, 'a key with a value', 'write key=value,key=value')),
};

/** Checks that the program has each flag, that its value has the right type, and that it passes its rule. */
export function checkFlags(
  vocabulary: Vocabulary<ValueType>,
  { path, flags, version }: FlagSet,
  rules: Rules,
): readonly Problem[] {
  return Object.entries(flags).flatMap(([name, value]) => {
    const type = vocabulary.names().get(name)?.type ?? 'text';
    const finding = checkName(vocabulary, name, version) ?? syntax[type]?.(value) ?? getOwn(rules, name)?.(value);
    return at([...path, name], finding);
  });
}
