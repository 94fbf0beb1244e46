import { parseNetwork } from '../../lib/internal.ts';
import type { AddressRange } from '../addons/address-range.ts';
import { isAbsent, listAddons } from '../addons/entries.ts';
import type { AddonVars } from '../addons/preset.ts';
import { listPoolRanges, metallb } from '../addons/presets/metallb.ts';

/** Lists the networks that contain the addresses of MetalLB's `pools`, and no other. */
export const listLoadBalancerNetworks = (vars: Pick<AddonVars, 'addons'>): readonly string[] =>
  listAddons(vars)
    .filter((entry) => entry.preset === metallb && !isAbsent(entry))
    .flatMap(({ settings }) => listPoolRanges(settings))
    .flatMap(toNetworks);

/** Takes the largest network at the start of the range, until no address is left. */
function toNetworks(range: AddressRange): readonly string[] {
  const { family, first, last } = range;
  if (first > last) return [];
  const [width, partBits, radix, separator] = family === 'IPv4' ? [32, 8, 10, '.'] : [128, 16, 16, ':'];
  const fits = (size: bigint): boolean => first % size === 0n && first + size - 1n <= last;
  let hostBits = 0;
  while (fits(2n << BigInt(hostBits))) hostBits++;
  const parts = Array.from({ length: width / partBits }, (_, i) =>
    BigInt.asUintN(partBits, first >> BigInt(width - partBits * (i + 1))).toString(radix),
  );
  const network = `${parts.join(separator)}/${width - hostBits}`;
  return [parseNetwork(network)?.text ?? network, ...toNetworks({ ...range, first: first + (1n << BigInt(hostBits)) })];
}
