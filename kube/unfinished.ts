// The operations that leave a marker on a host until they have finished. The guards, `status` and `reset` read this table.

import { lines, type Script, sh } from '../lib/index.ts';
import { hasRestoreBegun } from './backup/restore-marker.ts';
import { replaceMemberCommand, resumeRestoreFix } from './etcd/repairs.ts';
import type { Report } from './host/report.ts';
import {
  adoptMarker,
  changeMarker,
  initMarker,
  joinMarker,
  markerDir,
  patchMarker,
  replaceMemberMarker,
  resetMarker,
  restoreMarker,
  rotationMarker,
  upgradeMarker,
} from './paths.ts';

/**
 * - `repair`: `restore` and `reset`.
 * - `maintenance`: `defrag`, `patch`, `remove` and `rotate-ca`.
 * - `configuration`: `site`, `upgrade` and `rotate-key`.
 */
export type CommandClass = 'repair' | 'maintenance' | 'configuration' | 'renew' | 'change-nodes';

export interface Operation {
  /** The name of its marker without `.unfinished`, as `status --json` prints it. */
  readonly name: string;
  readonly marker: string;
  /** Exits 0 if an existing marker counts. Default: it always does. */
  readonly hasBegun?: Script;
  readonly title: string;
  /** Says how to finish it. */
  readonly fix: (host: string) => string;
  /** The commands that may run meanwhile. With `all`, their roles decide. */
  readonly permits: readonly CommandClass[] | 'all';
  /** Set if it needs the control plane, but also marks the hosts of external etcd. */
  readonly isClusterWide?: true;
}

const repeat = (command: string) => (): string => `run npx konverge ${command} again to resume`;

export const operations: readonly Operation[] = [
  {
    name: 'adopt',
    marker: adoptMarker,
    title: 'the adoption of the host',
    fix: () =>
      'run npx konverge adopt again; until then the host may lack chrony and haproxy, and other commands refuse the cluster',
    permits: [],
  },
  {
    name: 'restore',
    marker: restoreMarker,
    hasBegun: hasRestoreBegun,
    title: 'the restore of a backup',
    fix: () => resumeRestoreFix,
    // It cannot finish with expired certificates.
    permits: ['repair', 'renew'],
    isClusterWide: true,
  },
  {
    name: 'replace-member',
    marker: replaceMemberMarker,
    title: 'the replacement of the etcd member',
    fix: replaceMemberCommand,
    permits: ['repair'],
  },
  {
    name: 'rotate-ca',
    marker: rotationMarker,
    title: 'the rotation of the CAs',
    fix: () => 'finish npx konverge rotate-ca; npx konverge status shows its stage',
    permits: ['repair', 'maintenance'],
    isClusterWide: true,
  },
  {
    name: 'change-nodes',
    marker: changeMarker,
    title: "the change of the node's address or role",
    fix: () => 'run npx konverge change-nodes',
    permits: ['repair', 'change-nodes'],
  },
  { name: 'init', marker: initMarker, title: 'kubeadm init', fix: repeat('site'), permits: 'all' },
  { name: 'join', marker: joinMarker, title: 'kubeadm join', fix: repeat('site'), permits: 'all' },
  { name: 'upgrade', marker: upgradeMarker, title: 'the upgrade', fix: repeat('upgrade'), permits: 'all' },
  { name: 'patch', marker: patchMarker, title: 'the patch', fix: repeat('patch'), permits: 'all' },
  {
    name: 'reset',
    marker: resetMarker,
    title: 'the reset',
    fix: () => 'run the same command (reset, remove or site) again to resume',
    permits: 'all',
  },
];

export const isUnfinished = ({ marker, hasBegun = sh`:` }: Operation): Script => sh`[ -e ${marker} ] && ${hasBegun}`;

/** Prints `unfinished NAME` for each unfinished operation. It starts no program on a host that has none. */
export const printUnfinished: Script = lines(
  ...operations.map((operation) => sh`if ${isUnfinished(operation)}; then echo unfinished ${operation.name}; fi`),
);

export const parseUnfinished = (report: Report): readonly string[] => report('unfinished');

export const findOperations = (names: readonly string[]): readonly Operation[] =>
  operations.filter(({ name }) => names.includes(name));

/** Lists those of the named operations that must finish before a command of this class runs. */
export const listBlocking = (names: readonly string[], command: CommandClass): readonly Operation[] =>
  findOperations(names).filter(({ permits }) => permits !== 'all' && !permits.includes(command));

export const markersOutsideMarkerDir: readonly string[] = operations
  .map(({ marker }) => marker)
  .filter((path) => !path.startsWith(`${markerDir}/`));
