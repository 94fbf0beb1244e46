// Notes the versions and modes that still work, but that the operator should leave. No vars check reports them, because
// `--validate` must have the same result on every day.

import { isDeepStrictEqual } from 'node:util';
import { z } from 'zod';
import { etcdPinSetting } from '../../kube/etcd/image.ts';
import { kubeadmEtcdMinor, parseEtcdTag } from '../../kube/etcd/versions.ts';
import {
  checkCatalogueAge,
  defaultHelmVersion,
  findDefaults,
  hasEnded,
  knownMinor,
  listSecurityNotesOfVars,
  newestKnownPatch,
} from '../../kube/releases/index.ts';
import { type Context, type Diagnostic, defineRole, type HostView, type Step } from '../../lib/index.ts';
import { getAtPath, isAtLeast, minorVersion, problemIf } from '../../lib/internal.ts';
import { kubeProxyMode } from '../core/settings.ts';
import { calicoManifestName, checksumKey, listArtifacts } from '../core/sources.ts';
import { createFinding, type Finding } from '../core/status.ts';
import { type ClusterHost, isNode } from '../core/topology.ts';
import type { ClusterVars } from '../vars.ts';

function checkKubernetes(kubernetes: string, today: Date): readonly Diagnostic[] {
  const minor = knownMinor(kubernetes);
  if (minor === undefined) return [];
  if (hasEnded(minor, today)) {
    const message = `Kubernetes ${minorVersion(kubernetes)} reached its end of life on ${minor.endOfLife}, and gets no more security fixes`;
    return [{ message, fix: 'upgrade to a version that `npx konverge releases` lists as supported' }];
  }
  return problemIf(!isAtLeast(kubernetes, minor.set.kubernetes), {
    message: `versions.kubernetes is ${kubernetes}, but ${minor.set.kubernetes} has been released`,
    fix: 'set that version, and run `npx konverge upgrade`',
  });
}

interface Component {
  /** Its key in the var `versions`. */
  readonly key: string;
  /** Its name in the keys of `checksums`. */
  readonly name: string;
  readonly version: string;
  readonly fallback: string | undefined;
}

/** Lists the components that the cluster installs. */
function listComponents(vars: ClusterVars): readonly Component[] {
  const { versions } = vars;
  const defaults = findDefaults(versions.kubernetes)?.set;
  const programs = listArtifacts(vars).map((key) => ({
    key,
    name: checksumKey(key, vars).replace(`-${versions[key]}`, ''),
    version: versions[key],
    fallback: defaults?.[key],
  }));
  const calico = {
    key: 'calico',
    name: calicoManifestName(vars),
    version: versions.calico,
    fallback: defaults?.calico,
  };
  const helm = { key: 'helm', name: 'helm', fallback: defaultHelmVersion(versions.kubernetes) };
  return [
    ...programs,
    ...(vars.network.plugin === 'calico' ? [calico] : []),
    ...(versions.helm === undefined ? [] : [{ ...helm, version: versions.helm }]),
  ];
}

function checkPin({ key, name, version, fallback }: Component): readonly Diagnostic[] {
  if (version === fallback) return [];
  if (fallback !== undefined && !isAtLeast(version, fallback)) {
    const message = `versions.${key} pins ${version}, which is older than the default, ${fallback}`;
    return [{ message, fix: 'remove it, and run `npx konverge upgrade`' }];
  }
  // The default would be a downgrade.
  const patch = newestKnownPatch(name, version) ?? version;
  return problemIf(!isAtLeast(version, patch), {
    message: `versions.${key} pins ${version}, but ${patch} has been released`,
    fix: 'set that version, and run `npx konverge upgrade`',
  });
}

/** The catalogue knows only the minor version that kubeadm selects. */
function checkEtcdImage({ cluster, versions, kubeadm: { etcdImage } }: ClusterVars): readonly Diagnostic[] {
  const selected = kubeadmEtcdMinor(versions.kubernetes);
  const pinned = cluster.etcd === 'external' ? undefined : parseEtcdTag(etcdImage.imageTag);
  return problemIf(pinned !== undefined && !isAtLeast(pinned, selected), {
    message: `kubeadm.etcdImage pins etcd ${pinned}, which is older than the default, ${selected}`,
    fix: `remove ${etcdPinSetting(etcdImage)}, and run \`npx konverge upgrade\``,
  });
}

/** KEP-5495. */
const checkProxyMode = (vars: ClusterVars): readonly Diagnostic[] =>
  problemIf(kubeProxyMode(vars) === 'ipvs' && isAtLeast(vars.versions.kubernetes, '1.35'), {
    message: "kube-proxy's ipvs mode is deprecated since Kubernetes 1.35",
    fix: 'set kubeadm.kubeProxy.mode to nftables, as node_modules/konverge/docs/network-plugins.md describes',
  });

const checkSettings = (vars: ClusterVars): readonly Diagnostic[] => [
  ...checkProxyMode(vars),
  ...listComponents(vars).flatMap(checkPin),
  ...checkEtcdImage(vars),
];

export const listReleaseNotes = (vars: ClusterVars, today: Date): readonly Diagnostic[] => [
  ...checkKubernetes(vars.versions.kubernetes, today),
  ...checkSettings(vars),
];

/** Returns each note once, for `status`. Notes do not affect its exit code. */
export function releaseFindings(hosts: readonly ClusterHost[], today: Date): readonly Finding[] {
  const distinctVars = new Set(hosts.filter(isNode).map(({ vars }) => vars));
  const notes = [...distinctVars].flatMap((vars) => listReleaseNotes(vars, today));
  const fixes = new Map([...notes, ...checkCatalogueAge(today)].map(({ message, fix }) => [message, fix]));
  return [...fixes].map(([message, fix]) => createFinding('note', 'version', message, { fix }));
}

/** Of the nodes that have the same versions, only one prints the notes: if possible, a control-plane node. */
function isReporter({ host, inventory }: Context, versions: object): boolean {
  const findIn = (group: string): HostView | undefined =>
    inventory.find(
      ({ groups, vars }) => groups.includes(group) && isDeepStrictEqual(getAtPath(vars, ['versions']), versions),
    );
  return (findIn('controlPlane') ?? findIn('workers') ?? host).name === host.name;
}

const releaseNotes = defineRole({
  name: 'release-notes',
  vars: z.strictObject({
    versions: z.looseObject({ kubernetes: z.string(), containerd: z.string(), runc: z.string() }),
    notes: z.array(z.strictObject({ message: z.string(), fix: z.string() })),
  }),
  async run(context, { versions, notes }) {
    if (!isReporter(context, versions)) return;
    for (const { message, fix } of [...checkKubernetes(versions.kubernetes, new Date()), ...notes])
      context.note(`${message}; ${fix}`);
    for (const { id, message, fix } of listSecurityNotesOfVars(versions)) context.note(`${message}; ${fix}`, { id });
  },
});

/** Its vars do not depend on the date, so that a saved plan stays valid. */
export const releaseNotesStep: Step<ClusterVars> = releaseNotes.for(({ vars }: ClusterHost) => ({
  versions: { ...vars.versions },
  notes: [...checkSettings(vars)],
}));
