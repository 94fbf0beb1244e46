// Reads the static pods of a control-plane node: all that differs from the manifests of a default kubeadm.

import { posix } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { parseDocument } from 'yaml';
import { z } from 'zod';
import { usesDualStack } from '../../../cluster/core/topology.ts';
import { findFlagConflict, isRedundantFlag } from '../../../cluster/features/kubeadm/checks/reserved-flags.ts';
import { readsFile } from '../../../cluster/features/kubeadm/checks/volumes.ts';
import type { ClusterVars } from '../../../cluster/vars.ts';
import { encryptionFlag, formatConfig, identity, parseConfig } from '../../../kube/encryption/config.ts';
import { type FileComponent, fileComponents } from '../../../kube/kubeadm/component-files.ts';
import { diffResources, parseResources, podEnvironment } from '../../../kube/kubeadm/pod-settings.ts';
import { repeatableFlags } from '../../../kube/kubeadm/repeated-flags.ts';
import { caFile } from '../../../kube/paths.ts';
import { reveal, type Secret, secret } from '../../../lib/index.ts';
import { type Found, onlyIf, required, suggested, unmanaged, unsupported } from '../findings.ts';
import { parseFields } from './api.ts';
import { readVariable } from './environment.ts';
import { parseFlags } from './survey.ts';

const mount = z.object({ name: z.string(), mountPath: z.string(), readOnly: z.boolean().default(false) });
const words = z.array(z.string()).default([]);
const container = z.looseObject({
  image: z.string(),
  command: words,
  args: words,
  volumeMounts: z.array(mount).default([]),
});
const hostPath = z.object({ path: z.string(), type: z.string().optional() });
const podSchema = z.object({
  spec: z.looseObject({
    containers: z.tuple([container], z.unknown()),
    volumes: z.array(z.object({ name: z.string(), hostPath: hostPath.optional() })).default([]),
  }),
});

interface HostVolume extends z.output<typeof mount> {
  readonly hostPath: string;
  readonly pathType?: string;
}

interface Pod {
  readonly image: string;
  readonly flags: ReadonlyMap<string, readonly string[]>;
  readonly volumes: readonly HostVolume[];
  /** All other fields of the pod and its container. */
  readonly others: Readonly<Record<string, unknown>>;
}

export function parsePod(manifest: string): Pod {
  const { containers, volumes, ...spec } = podSchema.parse(parseFields(manifest)).spec;
  const [{ image, command, args, volumeMounts, ...fields }, ...sidecars] = containers;
  return {
    image,
    flags: parseFlags([...command, ...args]),
    volumes: volumeMounts.flatMap((each) => {
      const { path, type } = volumes.find(({ name }) => name === each.name)?.hostPath ?? {};
      return path === undefined ? [] : { ...each, hostPath: path, ...(type && { pathType: type }) };
    }),
    others: { ...spec, ...fields, sidecars, volumes: volumes.filter((volume) => volume.hostPath === undefined) },
  };
}

/** Returns where a file of the pod is on the host. */
function toHostPath({ volumes }: Pod, path: string): string | undefined {
  const [volume] = volumes
    .filter(({ mountPath }) => `${path}/`.startsWith(posix.join(mountPath, '/')))
    .toSorted((a, b) => b.mountPath.length - a.mountPath.length);
  return volume && posix.join(volume.hostPath, posix.relative(volume.mountPath, path));
}

/** The files of these flags hold no secret and no relative path, so they move into the project. */
const publicFileFlags = ['audit-policy-file', 'oidc-ca-file', 'authentication-config', 'tracing-config-file', 'config'];

/** Returns the path on the host of the file that a flag names. */
export function findFlagFile(pod: Pod, flag: string): string | undefined {
  const path = pod.flags.get(flag)?.at(-1);
  return path === undefined ? undefined : toHostPath(pod, path);
}

/** Lists the files whose contents `readStaticPod` needs. */
export const listFlagFiles = (pod: Pod): readonly string[] =>
  [...publicFileFlags, encryptionFlag].flatMap((flag) => findFlagFile(pod, flag) ?? []);

const secretboxKey = z.object({ name: z.string(), secret: z.string() });
const encryptionSchema = z.object({
  resources: z.tuple([
    z.object({
      resources: z.tuple([z.literal('secrets')]),
      providers: z.tuple(
        [z.object({ secretbox: z.object({ keys: z.tuple([secretboxKey]) }) })],
        z.strictObject({ identity: z.object({}) }),
      ),
    }),
  ]),
});

/** Returns konverge's file for an EncryptionConfiguration with one secretbox key for Secrets, and otherwise undefined. */
export function convertEncryption(text = ''): Secret<string> | undefined {
  const key = encryptionSchema.safeParse(parseDocument(text).toJS()).data?.resources[0].providers[0].secretbox.keys[0];
  if (key === undefined || key.name === identity) return undefined;
  const converted = formatConfig({ providers: [key.name, identity], keys: new Map([[key.name, secret(key.secret)]]) });
  return parseConfig(reveal(converted)) === undefined ? undefined : converted;
}

export interface PodSource {
  readonly component: Exclude<FileComponent, 'kubelet'>;
  readonly pod: Pod;
  /** The pod that konverge would run with `vars`, which have only the settings of the cluster. */
  readonly baseline: Pod;
  readonly vars: ClusterVars;
  readonly files: ReadonlyMap<string, string>;
}

/** Whether konverge's own value has the same effect. */
const isEquivalent = ({ component, vars }: PodSource, flag: string, value: string): boolean =>
  /^initial-cluster(?:-state|-token)?$/.test(flag) ||
  (vars.cluster.etcd === 'external' && /^etcd-(?:servers|cafile|certfile|keyfile)$/.test(flag)) ||
  (component === 'apiServer' && flag === 'bind-address' && ['::', '0.0.0.0'].includes(value));

function readFlagValue(source: PodSource, flag: string, value: string): readonly Found[] {
  const { component, pod, vars, files } = source;
  const [program, name] = [fileComponents[component], `${component}ExtraArgs`] as const;
  if (flag === 'node-cidr-mask-size-ipv4' && !usesDualStack({ vars }))
    return required(['kubeadm', name, 'node-cidr-mask-size'], value);
  if (isRedundantFlag(name, flag, value, vars)) return [];

  const conflict = findFlagConflict(
    name,
    flag,
    value.replace(/^(?:True|False)$/, (word) => word.toLowerCase()),
    vars,
  );
  // The comparison reports the loss of a flag without which the cluster still runs.
  if (conflict !== undefined)
    return onlyIf(
      component === 'etcd' || flag.startsWith('service-'),
      unsupported(`${program} would lose --${flag}=${value} (${conflict})`, "restore kubeadm's value first"),
    );

  const path = findFlagFile(pod, flag) ?? '';
  const content = files.get(path);
  if (flag === encryptionFlag && convertEncryption(content) !== undefined) return required('security.encryption', true);
  if (publicFileFlags.includes(flag) && content !== undefined)
    return required(['componentFiles', component, `${flag}${posix.extname(path)}`], { flag, content });

  return [
    ...required(['kubeadm', name, flag], value),
    ...onlyIf(
      readsFile.test(flag) && path !== '' && path !== caFile,
      unmanaged(
        `${path} (--${flag}) stays on the host, because it may be secret; copy it to a new control-plane node before that joins`,
      ),
    ),
  ];
}

function readFlags(source: PodSource): readonly Found[] {
  const { pod, baseline } = source;
  const changed = [...pod.flags].filter(([flag, values]) => !isDeepStrictEqual(values, baseline.flags.get(flag)));
  return [
    ...changed.flatMap(([flag, values]) => {
      if (values.length > 1 && repeatableFlags.includes(flag))
        return required(['kubeadm', `${source.component}ExtraArgs`, flag], values);
      const last = values.at(-1) ?? '';
      return isEquivalent(source, flag, last) ? [] : readFlagValue(source, flag, last);
    }),
    ...onlyIf(
      baseline.flags.has('allocate-node-cidrs') && !pod.flags.has('allocate-node-cidrs'),
      required('kubeadm.controllerManagerExtraArgs.allocate-node-cidrs', 'false'),
    ),
  ];
}

function readVolumes({ component, pod, baseline, files }: PodSource): readonly Found[] {
  const isMoved = (path: string): boolean =>
    files.has(path) && (path !== findFlagFile(pod, encryptionFlag) || convertEncryption(files.get(path)) !== undefined);
  const isBuiltIn = (volume: HostVolume): boolean =>
    volume.name.startsWith('etcd-certs-') ||
    baseline.volumes.some((other) => other.mountPath === volume.mountPath && other.hostPath === volume.hostPath);
  const extra = pod.volumes.filter((volume) => !isBuiltIn(volume) && !isMoved(volume.hostPath));

  if (extra.length === 0) return [];
  if (component === 'etcd')
    return unsupported(
      `etcd would lose its volume ${extra[0]?.hostPath}`,
      'mount only the certificates and the data directory, each at its path on the host',
    );

  // A new control-plane node does not have the directories yet.
  const volumes = extra.map((volume) =>
    volume.pathType === 'Directory' ? { ...volume, pathType: 'DirectoryOrCreate' } : volume,
  );
  // `readFlagValue` reports the files of flags.
  const flagFiles = [...pod.flags.keys()].map((flag) => findFlagFile(pod, flag));
  const mountedFiles = extra.filter(({ pathType, hostPath: path }) => pathType === 'File' && !flagFiles.includes(path));

  return [
    ...required(['kubeadm', `${component}ExtraVolumes`], volumes),
    ...mountedFiles.flatMap(({ hostPath: path }) =>
      unmanaged(`${fileComponents[component]} mounts ${path}; copy it to a new control-plane node before that joins`),
    ),
  ];
}

function readImage({ component, pod: { image }, baseline }: PodSource): readonly Found[] {
  if (image === baseline.image) return [];
  const [, imageRepository, imageTag] = /^(.+)\/etcd:(.+)$/.exec(image) ?? [];
  return component === 'etcd' && imageTag !== undefined
    ? required('kubeadm.etcdImage', { imageRepository, imageTag })
    : unsupported(
        `${fileComponents[component]} runs ${image} instead of ${baseline.image}`,
        'finish the upgrade, or correct the ConfigMap kubeadm-config',
      );
}

function readResources({ component, pod, baseline }: PodSource): readonly Found[] {
  const [base, own] = [baseline, pod].map(({ others }) => parseResources(others['resources']));
  return suggested(['kubeadm', 'pods', component, 'resources'], base && own && diffResources(base, own));
}

const textVariable = z.strictObject({ name: podEnvironment.keyType, value: z.string().default('') });

/** Lists the environment variables that have text as their value. */
const listVariables = ({ others: { env } }: Pod): readonly z.output<typeof textVariable>[] =>
  (Array.isArray(env) ? env : []).flatMap((variable) => textVariable.safeParse(variable).data ?? []);

const readEnvironment = ({ component, pod, baseline }: PodSource): readonly Found[] =>
  listVariables(pod)
    .filter((variable) => !listVariables(baseline).some((other) => isDeepStrictEqual(variable, other)))
    .flatMap(({ name, value }) =>
      readVariable(fileComponents[component], ['kubeadm', 'pods', component, 'env'], name, value),
    );

export function readStaticPod(source: PodSource): readonly Found[] {
  const { component, pod, baseline } = source;
  const program = fileComponents[component];
  const edited = ['sidecars', 'volumes'].filter(
    (field) => !isDeepStrictEqual(pod.others[field], baseline.others[field]),
  );
  return [
    ...readFlags(source),
    ...readVolumes(source),
    ...readImage(source),
    ...readResources(source),
    ...readEnvironment(source),
    ...edited.flatMap((field) =>
      unsupported(`the manifest of ${program} would lose its own ${field}`, 'remove them from the manifest'),
    ),
  ];
}
