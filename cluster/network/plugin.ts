import type { z } from 'zod';
import type { Step } from '../../lib/index.ts';
import type { Port } from '../../lib/kubernetes/internal.ts';
import type { SourceVars } from '../artifacts/sources.ts';
import type { Calico } from '../schema/calico.ts';
import type { cluster } from '../schema/cluster.ts';
import type { manifest } from '../schema/manifest.ts';

/** The vars that a network plugin may build on: those of a cluster, but for which plugin it has. */
export interface NetworkVars extends SourceVars {
  readonly cluster: z.output<typeof cluster>;
  readonly calico: Calico;
  readonly network: { readonly manifest?: z.output<typeof manifest> | undefined };
}

/** All that the rest of konverge knows of a network plugin. */
export interface NetworkPlugin {
  /** as `network.plugin` says it */
  readonly name: string;
  /** on each control plane; absent = somebody else's work */
  readonly install?: Step<NetworkVars>;
  /** what it listens on at every Node */
  readonly ports: (vars: NetworkVars) => readonly Port[];
  /** what has to run, and how many seconds it may take, until pods have a network */
  readonly ready: (vars: NetworkVars) => { readonly workloads?: string[]; readonly timeout?: number };
}
