import { describeBundled } from '../../../kube/downloads/bundle-index.ts';
import { type Choice, defaultVersion, type Keep } from '../../../kube/downloads/effective-version.ts';
import { type ComponentName, isComponentName } from '../../../kube/downloads/installed-release.ts';
import type { Context, Step } from '../../../lib/index.ts';
import { compareVersions, getAtPath } from '../../../lib/internal.ts';
import { isUnset, resolveMemberVersion, resolveVersions } from '../../core/effective-versions.ts';
import { getBundleUrl } from '../../core/mirrors.ts';
import type { SourceVars } from '../../core/sources.ts';
import { withPrepare } from '../../core/with-prepare.ts';
import { addonRolePrefix } from '../addons/step.ts';
import { resolvePluginVersion } from '../network/effective-version.ts';

/**
 * Makes a step keep the release that a running cluster has, if the operator did not set its version in `versions`.
 * Otherwise an update of konverge, which can change the defaults, would replace it without draining the node.
 * A new host gets the default, or the release that the bundle has.
 * Steps of roles that use no such version are returned unchanged.
 */
export function keepInstalled<V extends SourceVars>(step: Step<V>): Step<V> {
  if (!step.role.startsWith(addonRolePrefix)) return withEffectiveVersions(step, 'installed');
  // The step of an add-on reads the installed version itself, from the record in the cluster.
  return withPrepare(step, (host, inventory) =>
    step.prepare({ ...host, vars: { ...host.vars, keepInstalledAddons: true } }, inventory),
  );
}

/**
 * Like `keepInstalled`, for an upgrade: the default, or the release that the bundle has, replaces only an older one.
 * Also wrap the steps that compare versions: `upgradePreflight`, `nodeDrained`, `etcdIntermediateStep` and `networkImageSteps`.
 */
export const keepNewer = <V extends SourceVars>(step: Step<V>): Step<V> => withEffectiveVersions(step, 'newer');

/** The roles that use the versions of components which other roles install. */
const dependentRoles = new Map<string, readonly ComponentName[]>([
  ['upgrade-preflight', ['containerd', 'runc', 'calico', 'etcd']],
  ['node-drained', ['containerd', 'runc']],
  ['etcd-intermediate', ['etcd']],
  ['calico-images', ['calico']],
  ['network-images', []],
]);

function withEffectiveVersions<V extends SourceVars>(step: Step<V>, keep: Keep): Step<V> {
  const { role } = step;
  const used = isComponentName(role) ? [role] : dependentRoles.get(role);
  if (used === undefined) return step;
  return withPrepare(step, (host, inventory, isSelected) => {
    const withDefaults = step.prepare(host, inventory, isSelected);
    const names = used.filter((name) => isUnset(host.vars, name));
    if (names.length === 0 && isComponentName(role)) return withDefaults;
    const resolve = async (context: Context): Promise<V> => {
      if (getAtPath(withDefaults.vars, ['enabled']) === false) return host.vars;
      if (role === 'network-images') return resolvePluginVersion(context, host.vars);
      if (role === 'upgrade-preflight') return resolveTargets(context, host.vars, names);
      const { vars, choices } = await resolveVersions(context, host.vars, names, keep);
      if (isComponentName(role)) for (const choice of choices) context.note(describe(role, choice, host.vars));
      return role === 'calico' ? { ...vars, refuseCalicoDowngrade: true } : vars;
    };
    return {
      // Hosts share a prepared step if these are equal, so they must differ from the vars of a pinned version.
      vars: Object.assign(keep === 'installed' ? { keepInstalled: true } : { keepNewer: names }, withDefaults.vars),
      async run(context) {
        const vars = await resolve(context);
        const prepared = vars === host.vars ? withDefaults : step.prepare({ ...host, vars }, inventory, isSelected);
        await prepared.run(context);
      },
    };
  });
}

/** Every node checks its runtime before an upgrade. Only a control-plane node checks the network plugin and etcd. */
async function resolveTargets<V extends SourceVars>(
  context: Context,
  given: V,
  names: readonly ComponentName[],
): Promise<V> {
  const checksCluster = context.host.groups.includes('controlPlane');
  const local = names.filter((name) => name !== 'etcd' && (name !== 'calico' || checksCluster));
  const { vars } = await resolveVersions(context, given, local, 'newer');
  if (!checksCluster) return vars;
  const checksEtcd = names.includes('etcd') && getAtPath(given, ['cluster', 'etcd']) === 'external';
  const targets = await resolvePluginVersion(context, checksEtcd ? await resolveMemberVersion(context, vars) : vars);
  return names.includes('calico') ? { ...targets, refuseCalicoDowngrade: true } : targets;
}

function describe(role: string, { key, version, origin }: Choice, vars: SourceVars): string {
  const fallback = defaultVersion(key, vars);
  if (origin === 'bundle') return describeBundled(role, version, fallback);
  const keeping = `keeping ${role} ${version}: versions.${key} is not set`;
  if (compareVersions(version, fallback) > 0) return `${keeping}, and the default, ${fallback}, is older`;
  const source = getBundleUrl(vars) === undefined ? '' : ' with a current bundle';
  return `${keeping}. Run \`npx konverge upgrade\`${source} to install the default, ${fallback}`;
}
