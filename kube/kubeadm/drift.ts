import { posix } from 'node:path';
import { z } from 'zod';
import { type Script, sh } from '../../lib/index.ts';

export const repairDrift = z
  .boolean()
  .optional()
  .describe(
    'true undoes every manual edit of what kubeadm wrote, false repairs nothing; default: repair damage and new edits, and refuse earlier ones',
  );

/** Returns the command that runs one kind of repair, whatever the project sets for `repairDrift`. */
export const repairCommand = (tag: 'kubeadm-files' | 'control-plane-repair' | 'kubeadm-objects'): string =>
  `npx konverge site --tags ${tag} -e kubeadm.repairDrift=true`;

export const restoreFilesFix =
  "to restore kubeadm's files, run site without --tags, and without kubeadm.repairDrift: false";

const listedDifferences = 5;

/** The subject of the API objects that kubeadm created. They are recorded together. */
export const objectsSubject = "kubeadm's objects";

/**
 * Returns the `problems` of a `Drift`. `name` is a path, or an object such as `DaemonSet kube-system/kube-proxy`.
 * `differences` names fields without their values, which may be secret.
 */
export function describeDrift(name: string, differences: readonly string[] | 'missing'): readonly string[] {
  if (differences === 'missing') return [`${name} is missing`];
  return differences.length === 0 ? [] : [`${name} differs from the project in ${listFields(differences)}`];
}

function listFields(fields: readonly string[]): string {
  const others = fields.length - listedDifferences;
  return `${fields.slice(0, listedDifferences).join(', ')}${others > 0 ? ` and ${others} more` : ''}`;
}

/** Holds what a repair has replaced, including keys. It is beside kubeadm's own backups, which a reset removes. */
export const copiesDir = '/etc/kubernetes/tmp/konverge-replaced';

const keptCopies = 5;

/** Saves the output of `print` as `NAME.TIME` in `copiesDir`, or exits. It removes the oldest copies of that name. */
export function keepCopy(name: string, print: Script): Script {
  const path = `${copiesDir}/${name}`;
  return sh`(
  umask 077
  mkdir -p ${copiesDir} && ${print} >${path}."$(date -u +%Y%m%dT%H%M%SZ)" || exit 1
  set -- ${path}.[0-9]*Z
  while [ $# -gt ${keptCopies} ]; do rm -f "$1"; shift; done
) || exit 1`;
}

export const keepCopyOfFile = (path: string): Script =>
  sh`[ ! -s ${path} ] || ${keepCopy(posix.basename(path), sh`cat ${path}`)}`;
