// The versions that a run uses in place of the defaults of the var `versions`.

import { type Choice, chooseVersion, type Keep, withChoice } from '../../kube/downloads/effective-version.ts';
import { type ComponentName, components } from '../../kube/downloads/installed-release.ts';
import { queryHosts } from '../../kube/query-hosts.ts';
import type { Context, HostView } from '../../lib/index.ts';
import { compareVersions } from '../../lib/internal.ts';
import type { SourceVars } from './sources.ts';
import { isDefaultVersion } from './versions.ts';

/** Whether the operator has left the version of this component to konverge. */
export function isUnset({ versions }: SourceVars, name: ComponentName): boolean {
  const { key } = components[name];
  return key === 'helm' ? versions.helm === undefined : isDefaultVersion(versions, key);
}

export interface EffectiveVersions<V> {
  /** The vars with the chosen `versions`, and the `checksums` that they need. A checksum can be `noDownload`. */
  readonly vars: V;
  /** The choices that differ from the default. */
  readonly choices: readonly Choice[];
}

/**
 * Chooses the versions of these components for the current host. Name only components that the host uses: for one that
 * is not installed, it asks the bundle. `vars` must have the `versions` of the inventory, and not a copy.
 */
export async function resolveVersions<V extends SourceVars>(
  context: Context,
  vars: V,
  names: readonly ComponentName[],
  keep: Keep,
): Promise<EffectiveVersions<V>> {
  const pending = names.filter((name) => isUnset(vars, name)).map((name) => choose(context, name, vars, keep));
  await Promise.allSettled(pending);
  const choices = (await Promise.all(pending)).filter(({ origin }) => origin !== 'default');
  return { vars: choices.reduce(withChoice, vars), choices };
}

const isMember = ({ groups }: HostView): boolean => groups.includes('etcd');

function choose(context: Context, name: ComponentName, vars: SourceVars, keep: Keep): Promise<Choice> {
  // A member gets its etcdctl from the role etcd.
  if (name === 'etcd-client' && isMember(context.host)) return chooseVersion(context, components.etcd, vars, keep);
  return chooseVersion(context, components[name], vars, keep);
}

/** Returns the vars with the newest version that an upgrade leaves on any member of external etcd. */
export async function resolveMemberVersion<V extends SourceVars>(context: Context, vars: V): Promise<V> {
  const results = await queryHosts(context, context.inventory.filter(isMember), (member) =>
    chooseVersion({ ...context, ...member }, components.etcd, vars, 'newer'),
  );
  const choices = results.flatMap(({ answer }) => answer ?? []);
  const newest = choices.toSorted((a, b) => compareVersions(a.version, b.version)).at(-1);
  return newest === undefined ? vars : withChoice(vars, newest);
}
