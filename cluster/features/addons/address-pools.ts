// Reads MetalLB's address pools, whether they are in the option `pools` or in the `objects` of any add-on.

import { getAtPath, parseNetwork } from '../../../lib/internal.ts';
import type { Path } from '../../core/problems.ts';
import { toList, toText } from '../../core/values.ts';
import { type AddressRange, parseRange, toNetworks } from './address-range.ts';
import { type AddonEntry, isAbsent, listAddons } from './entries.ts';
import type { AddonVars } from './preset.ts';
import { getPoolsOption, listMetallbObjects, metallb } from './presets/metallb.ts';

export interface Pool {
  readonly name: string;
  /** The path of its list of addresses, below the var `addons`. */
  readonly path: Path;
  /** An entry is undefined if it cannot be read. */
  readonly ranges: readonly (AddressRange | undefined)[];
  readonly isOption: boolean;
}

type Vars = Pick<AddonVars, 'addons'>;

/** Returns the add-on that installs the preset. */
export const findMetallb = (vars: Vars): AddonEntry | undefined =>
  listAddons(vars).find((entry) => entry.preset === metallb && !isAbsent(entry));

/** MetalLB ignores the host bits of a network. */
const readRange = (value: unknown): AddressRange | undefined =>
  typeof value === 'string' ? parseRange(parseNetwork(value)?.text ?? value) : undefined;

export function listPools(vars: Vars): readonly Pool[] {
  const options = Object.entries(getPoolsOption(findMetallb(vars)?.settings ?? {}));
  const objects = listMetallbObjects(vars).filter(({ object }) => object['kind'] === 'IPAddressPool');
  return [
    ...options.map(([name, texts]) => ({
      name,
      path: [metallb.name, 'pools', name],
      ranges: texts.map(readRange),
      isOption: true,
    })),
    ...objects.map(({ path, object }) => ({
      name: toText(getAtPath(object, ['metadata', 'name']) ?? ''),
      path: [...path, 'spec', 'addresses'],
      ranges: toList(getAtPath(object, ['spec', 'addresses'])).map(readRange),
      isOption: false,
    })),
  ];
}

/** Lists the networks that contain the addresses of the pools, and no other. */
export const listLoadBalancerNetworks = (vars: Vars): readonly string[] => [
  ...new Set(
    listPools(vars).flatMap(({ ranges }) => ranges.flatMap((range) => (range === undefined ? [] : toNetworks(range)))),
  ),
];
