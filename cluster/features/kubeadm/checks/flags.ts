import { type Component, componentFlags, featureGates, lockedGates } from '../../../../kube/kubeadm/component-flags.ts';
import { existsIn, type ValueType } from '../../../../kube/kubeadm/name-table.ts';
import { newestMinor } from '../../../../kube/kubeadm/upstream-names.ts';
import type { Problem } from '../../../../lib/index.ts';
import { getOwn } from '../../../../lib/internal.ts';
import { at, error, note, type Path } from '../../../core/problems.ts';
import { duration, ipAddress, listOf, matching, type Rule, type Rules, satisfying } from '../../../core/rules.ts';
import { type Flags, isMap, parseBoolean, parseGates, parseInteger, toList, toText } from '../../../core/values.ts';
import { checkName, type Fields, type Vocabulary } from './fields.ts';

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
  integer: satisfying((text) => parseInteger(text) !== undefined, 'an integer', 'write only digits, without a unit'),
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
    const problem = checkName(vocabulary, name, version) ?? syntax[type]?.(value) ?? getOwn(rules, name)?.(value);
    return at([...path, name], problem);
  });
}

const vocabulary = { what: 'a feature gate', names: featureGates, newest: newestMinor };

/** Checks a component's --feature-gates. */
export function checkGatesFlag({ path, flags, version }: FlagSet): readonly Problem[] {
  const { 'feature-gates': text = '' } = flags;
  const flagPath = [...path, 'feature-gates'];
  if (new Set(toList(text).map((gate) => toText(gate).trim().startsWith('kube:'))).size > 1) {
    return at(flagPath, error('has gates with and without the prefix kube:', 'remove the prefix'));
  }
  return Object.entries(parseGates(text)).flatMap(([name, value]) =>
    at(flagPath, checkGate(name, parseBoolean(value ?? ''), version)),
  );
}

/** Checks the field featureGates of the configuration document at `path`. */
export function checkGatesField(path: Path, { featureGates: gates }: Fields, version: string): readonly Problem[] {
  const gatesPath = [...path, 'featureGates'];
  if (gates === undefined || gates === null) return [];
  if (!isMap(gates)) return at(gatesPath, error('is not a map', 'write { Name: true }'));
  return Object.entries(gates).flatMap(([name, value]) =>
    at([...gatesPath, name], checkGate(name, typeof value === 'boolean' ? value : undefined, version)),
  );
}

/** A component exits on a gate that is unknown or locked to another value. */
function checkGate(name: string, value: boolean | undefined, version: string): Problem | undefined {
  if (value === undefined)
    return error(`${name} is neither true nor false`, `write ${name}: true in a field, or ${name}=true in a flag`);
  const unknown = checkName(vocabulary, name, version);
  const lock = lockedGates().get(name);
  if (unknown !== undefined || lock === undefined || !existsIn(lock, version)) return unknown;
  const message = `${name} is locked to ${lock.type} since 1.${lock.since}`;
  return String(value) === lock.type
    ? note(`${message}, and a later version rejects the name`, 'remove it')
    : error(message, 'remove it');
}
