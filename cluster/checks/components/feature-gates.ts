import { featureGates, lockedGates } from '../../../kube/kubeadm/component-flags.ts';
import { existsIn } from '../../../kube/kubeadm/name-table.ts';
import { newestMinor } from '../../../kube/kubeadm/upstream-names.ts';
import type { Problem } from '../../../lib/index.ts';
import { at, error, type Finding, note, type Path } from '../findings.ts';
import { isMap, parseBoolean, parsePairs, toList, toText } from '../rules.ts';
import type { Fields } from './fields.ts';
import type { FlagSet } from './flags.ts';
import { checkName } from './names.ts';

const vocabulary = { what: 'a feature gate', names: featureGates, newest: newestMinor };

/** Parses the value of --feature-gates. The control-plane components accept the prefix `kube:`. */
export const parseGates = (text = ''): Readonly<Record<string, string | undefined>> =>
  parsePairs(text.replaceAll(/(^|,)\s*kube:/g, '$1'));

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
function checkGate(name: string, value: boolean | undefined, version: string): Finding | undefined {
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
