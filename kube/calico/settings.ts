// The settings that are unset in the vars: a new cluster gets VXLAN without Typha, and a running Calico keeps its own.

import { type CalicoState, encapsulationOf } from './state.ts';
import type { CalicoInput, CalicoVars } from './vars.ts';

type Given = Partial<Pick<CalicoInput, 'variant' | 'encapsulation' | 'mode'>>;
type Running = Pick<CalicoState, 'node' | 'pools' | 'usesTypha'>;

/** `running` is undefined if there is no cluster yet. */
export function selectSettings(given: Given, running?: Running): Pick<CalicoVars, 'variant' | 'encapsulation'> {
  const modes = running?.node ?? running?.pools[0];
  // Without encapsulation, the routes come from BIRD, which runs only with `ipip`.
  const forNewCluster = given.mode === 'Never' ? 'ipip' : 'vxlan';
  return {
    variant: given.variant ?? (running?.usesTypha === true ? 'typha' : 'plain'),
    encapsulation: given.encapsulation ?? (modes === undefined ? forNewCluster : encapsulationOf(modes)),
  };
}

/** Calico's documentation recommends Typha for larger clusters. */
export const maxNodesWithoutTypha = 50;
