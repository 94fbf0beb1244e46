import { type Context, type Diagnostic, refused } from '../../lib/index.ts';
import { isAtLeast, minorVersion, problemIf } from '../../lib/internal.ts';
import { listControlPlanes } from '../control-plane/nodes.ts';
import type { ClusterSettings } from '../kubeadm/settings.ts';
import { etcdPinSetting, isUnpublished } from './image.ts';
import { readStackedEtcd } from './state.ts';
import { checkV2Entries } from './v2-entries.ts';
import {
  checkEtcdPrerequisite,
  checkEtcdUpgradePath,
  kubeadmEtcdMinor,
  parseEtcdManifestVersion,
  parseEtcdTag,
} from './versions.ts';

interface Settings {
  readonly version: string;
  readonly etcd: Pick<ClusterSettings['etcd'], 'image'>;
}

export const etcdTagSetting = 'kubeadm.etcdImage.imageTag';

/** Returns the version that stacked etcd has with these settings: the pinned one, or else kubeadm's minor version. */
export const stackedEtcdVersion = ({ version, etcd }: Settings): string =>
  parseEtcdTag(etcd.image.imageTag) ?? kubeadmEtcdMinor(version);

/** Reports an image with which stacked etcd would not start. */
export function checkStackedEtcdSettings(settings: Settings): readonly Diagnostic[] {
  const { image } = settings.etcd;
  const fix = `remove ${etcdPinSetting(image)}, so that kubeadm selects the version`;
  if (isUnpublished(image)) {
    const tag = image.imageTag ?? 'that kubeadm selects';
    const message = `${image.imageRepository}/etcd does not have the tag ${tag}: its tags have the form v3.6.14`;
    return [{ message, fix: `${fix}, or set imageTag to a tag of that form` }];
  }
  const version = stackedEtcdVersion(settings);
  // kubeadm passes --experimental-* flags up to 1.33 and --feature-gates from 1.36. In between, it chooses by the tag.
  const isTooOld = isAtLeast(settings.version, '1.36') && !isAtLeast(version, '3.6');
  const isTooNew = !isAtLeast(settings.version, '1.34') && isAtLeast(version, '3.7');
  return problemIf(isTooOld || isTooNew, {
    message: `etcd ${version} would not start with the flags that kubeadm ${settings.version} gives it`,
    fix,
  });
}

/** Reads the version that each responding member reports. Runs on a control-plane node. */
export async function readStackedEtcdVersions(context: Context, settings: ClusterSettings): Promise<readonly string[]> {
  const { statuses } = await readStackedEtcd(context, settings);
  return statuses.map(({ version }) => version);
}

export function checkStackedV2Entries(
  context: Context,
  { controlPlaneGroup }: ClusterSettings,
  running: readonly string[],
  target: string,
): Promise<readonly Diagnostic[]> {
  const members = listControlPlanes(context.inventory, controlPlaneGroup);
  return checkV2Entries(context, { members, running, target, isExternal: false });
}

/** @throws Refused if the desired manifest moves etcd to another minor version in a way that etcd does not support */
export async function assertSafeEtcdManifestChange(
  context: Context,
  settings: ClusterSettings,
  manifests: { readonly current: string; readonly desired: string },
): Promise<void> {
  const [from, to] = [manifests.current, manifests.desired].map(parseEtcdManifestVersion);
  if (from === undefined || to === undefined || minorVersion(from) === minorVersion(to)) return;
  const running = [from, ...(await readStackedEtcdVersions(context, settings))];
  const [problem] = [
    ...checkEtcdUpgradePath(running, to, etcdTagSetting),
    ...checkEtcdPrerequisite(running, to),
    ...(await checkStackedV2Entries(context, settings, running, to)),
  ];
  if (problem !== undefined) throw refused(problem.message, { fix: problem.fix });
}
