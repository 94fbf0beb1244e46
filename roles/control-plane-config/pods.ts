import { parseDocument } from 'yaml';
import { z } from 'zod';
import type { ApiServer } from '../../kube/api/kubectl.ts';
import { parseFirstDocument } from '../../kube/control-plane/other-static-pods.ts';
import { runRestart } from '../../kube/control-plane/restart-outcome.ts';
import { manifestProbe, type StaticPod, staticPodManifestPath } from '../../kube/control-plane/static-pod.ts';
import { restartStaticPod, restartTimeout } from '../../kube/control-plane/static-pod-lifecycle.ts';
import { isProtectedManifest, protectionFlag } from '../../kube/etcd/protection.ts';
import { keepCopyOfFile } from '../../kube/kubeadm/drift.ts';
import { parseDocuments } from '../../kube/manifests/cluster-manifest.ts';
import { type Change, lines, type Resource, type Script, sh } from '../../lib/index.ts';
import { getAtPath, memoize } from '../../lib/internal.ts';

const named = z.looseObject({ name: z.string() });
const container = z.looseObject({
  command: z.array(z.string()),
  image: z.string(),
  volumeMounts: z.array(named.extend({ mountPath: z.string(), readOnly: z.boolean().default(false) })).default([]),
});
const manifest = z.object({
  spec: z.looseObject({
    containers: z.tuple([container]),
    volumes: z.array(named.extend({ hostPath: z.object({ path: z.string() }) })).default([]),
  }),
});

/** kubeadm mounts whichever of these exist on the host: see caCertsExtraVolumePaths in kubernetes/cmd/kubeadm. */
const caDirPattern =
  /^\/(?:etc\/pki\/(?:ca-trust|tls\/certs)|etc\/ca-certificates|usr\/(?:local\/)?share\/ca-certificates)$/;
/** etcd's bootstrap flags. They are read only at the first start and differ between members. */
const isBootstrapFlag = (arg: string): boolean => /^--initial-cluster(?:-state)?(?:=|$)/.test(arg);

/**
 * Flattens a pod manifest to named settings, such as `--profiling` → `false` or `volume audit` → `/var/log/audit at
 * /audit, read-only`. Skips the startup probe, which only reflects the timeout of the kubeadm run that wrote the
 * manifest.
 */
function parseSettings(text: string): ReadonlyMap<string, string> {
  const { containers, volumes, ...pod } = manifest.parse(parseDocuments(text)[0]).spec;
  const [{ command, volumeMounts, startupProbe: _startupProbe, ...rest }] = containers;
  const settings = new Map<string, string>();
  const add = (name: string, value: string): unknown =>
    settings.set(name, [settings.get(name) ?? [], value].flat().join(' and '));
  for (const arg of command.slice(1)) {
    const [flag = '', ...value] = arg.split('=');
    if (!isBootstrapFlag(arg)) add(flag, value.length === 0 ? 'true' : value.join('='));
  }
  for (const { name, mountPath, readOnly } of volumeMounts) {
    const path = volumes.find((volume) => volume.name === name)?.hostPath.path ?? 'nothing';
    if (!caDirPattern.test(path)) add(`volume ${name}`, `${path} at ${mountPath}${readOnly ? ', read-only' : ''}`);
  }
  for (const [name, value] of Object.entries({ ...pod, ...rest })) {
    add(name, typeof value === 'string' ? value : JSON.stringify(value));
  }
  return settings;
}

const parseSettingsCached = memoize(parseSettings);

/** Whether the text is a pod of the form that kubeadm writes, with one container and only host paths as volumes. */
export const isValidManifest = (text: string): boolean => manifest.safeParse(parseFirstDocument(text)).success;

/** Lists the fields that the kubelet needs to run the right program as the right pod, if they differ. */
export function identityChanges(current: string, desired: string): readonly Change[] {
  if (!isValidManifest(current)) return [];
  const [before, after] = [current, desired].map((text): Readonly<Record<string, unknown>> => {
    const pod = parseFirstDocument(text);
    const fields = ['apiVersion', 'kind', 'metadata.name', 'metadata.namespace'];
    const program = manifest.parse(pod).spec.containers[0].command[0];
    return { ...Object.fromEntries(fields.map((path) => [path, getAtPath(pod, path.split('.'))])), program };
  });
  return Object.entries(after ?? {})
    .filter(([path, to]) => before?.[path] !== to)
    .map(([path, to]) => ({ path, from: JSON.stringify(before?.[path]), to: JSON.stringify(to) }));
}

/** Lists the settings that differ between two manifests. */
export function podChanges(current: string, desired: string): readonly Change[] {
  // The common case. It saves parsing four manifests on each control-plane node.
  if (current === desired) return [];
  if (current !== '' && !isValidManifest(current)) return [{ path: 'content', from: 'invalid', to: 'regenerated' }];
  const before = current === '' ? new Map<string, string>() : parseSettingsCached(current);
  const after = parseSettingsCached(desired);
  return [...new Set([...before.keys(), ...after.keys()])]
    .filter((name) => before.get(name) !== after.get(name))
    .map((name) => ({ path: name, from: before.get(name), to: after.get(name) }));
}

/** Returns the desired etcd manifest with the bootstrap flags of the current one. */
export function keepBootstrapFlags(desired: string, current: string): string {
  const readCommand = (pod: unknown): readonly string[] => manifest.parse(pod).spec.containers[0].command;
  const bootstrapFlags = readCommand(parseDocuments(current)[0]).filter(isBootstrapFlag);
  const document = parseDocument(desired, { version: '1.1' });
  const args = readCommand(document.toJS()).filter((arg) => !isBootstrapFlag(arg));
  document.setIn(['spec', 'containers', 0, 'command'], document.createNode([...args, ...bootstrapFlags]));
  return document.toString({ lineWidth: 0 });
}

export const lacksProtection = (pod: StaticPod, current: string): boolean =>
  pod === 'etcd' && !isProtectedManifest(current);

/** Updates a static pod manifest. If the pod then fails, rolls back and reports the pod's log. */
export function staticPod(
  pod: StaticPod,
  desired: string,
  api: ApiServer,
  restart: Script = restartStaticPod(pod, api),
): Resource<string> {
  return {
    kind: 'static-pod',
    id: pod,
    probe: { ...manifestProbe(pod), script: sh`${manifestProbe(pod).script} 2>/dev/null || :` },
    diff: (current) => [
      ...identityChanges(current, desired),
      ...podChanges(current, desired),
      ...(lacksProtection(pod, current) ? [{ path: `add ${protectionFlag}` }] : []),
    ],
    async apply(host, current) {
      const stdin = pod === 'etcd' && isValidManifest(current) ? keepBootstrapFlags(desired, current) : desired;
      const script = lines(keepCopyOfFile(staticPodManifestPath(pod)), restart);
      await runRestart(host, script, { pods: [pod], stdin, what: `restart ${pod}`, timeout: restartTimeout });
    },
  };
}
