import { type Context, lines, type Script, sh } from '../../lib/index.ts';
import { runState } from '../../lib/internal.ts';
import { caFile, initMarker, joinMarker, kubeletClientFile, kubeletConf, resetMarker } from '../paths.ts';
import { isUnfinished, operations } from '../unfinished.ts';

/** Exits 0 on a node of a cluster, even if it has lost its kubelet.conf. It starts no process. */
export const hasJoined: Script = sh`{ [ -e ${kubeletConf} ] || {
  [ -e ${kubeletClientFile} ] && [ -e ${caFile} ] && [ -e /var/lib/kubelet/kubeadm-flags.env ] &&
    [ ! -e ${initMarker} ] && [ ! -e ${joinMarker} ] && [ ! -e ${resetMarker} ]; }; }`;

/** A patch changes none of kubeadm's files. */
const exitIfUnfinished = lines(
  ...operations
    .filter(({ name }) => name !== 'patch')
    .map((operation) => sh`if ${isUnfinished(operation)}; then exit 0; fi`),
);

/** Ends a probe on a host that has not joined, or whose files an unfinished operation may have changed on purpose. */
export const exitUnlessRepairable: Script = sh`${hasJoined} || exit 0
${exitIfUnfinished}`;

const plannedRepairs = runState((): Map<string, Set<string>> => new Map());

/** Under `--check`, tells later roles that the run would have repaired this file by then. It is safe to repeat. */
export function planRepair({ check, host }: Context, path: string): void {
  if (check)
    plannedRepairs()
      .getOrInsertComputed(host.name, () => new Set<string>())
      .add(path);
}

/** Whether `--check` still sees damage that the run would have repaired: in this file, or else in any of the node. */
export function awaitsRepair({ check, host }: Context, path?: string): boolean {
  const paths = check ? plannedRepairs().get(host.name) : undefined;
  return paths !== undefined && (path === undefined || paths.has(path));
}
