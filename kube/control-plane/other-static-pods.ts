// Static pods that kubeadm did not write, such as kube-vip.

import { posix } from 'node:path';
import { z } from 'zod';
import type { Probe, Script } from '../../lib/index.ts';
import { sh } from '../../lib/index.ts';
import { memoize, named } from '../../lib/internal.ts';
import { manifestDocuments } from '../manifests/documents.ts';
import { controlPlaneManifests, criSocket, manifestsDir } from '../paths.ts';

export interface OtherStaticPod {
  /** The path of its manifest. */
  readonly path: string;
  /** Its name without the suffix of the Node. */
  readonly name: string;
  readonly namespace: string;
  /** The paths on the host that it mounts. */
  readonly mounts: readonly string[];
  /** Whether the kubelet starts a container again after it has stopped. */
  readonly restartsAlways: boolean;
  readonly usesHostNetwork: boolean;
  /** Whether it can add an address to the host, as kube-vip and keepalived do. */
  readonly canHoldAddress: boolean;
  /** The manifest, which may contain secrets. */
  readonly text: string;
}

const securityContext = z.object({
  privileged: z.boolean().nullish(),
  capabilities: z.object({ add: z.array(z.string()).nullish() }).nullish(),
});

const podSchema = z.object({
  kind: z.literal('Pod'),
  metadata: z.object({ name: z.string(), namespace: z.string().nullish() }),
  spec: z.object({
    restartPolicy: z.string().nullish(),
    hostNetwork: z.boolean().catch(false),
    containers: z.array(z.object({ securityContext: securityContext.nullish() })).catch([]),
    volumes: z.array(z.object({ hostPath: z.object({ path: z.string() }).nullish() })).nullish(),
  }),
});

/** Several roles read the same manifests and kubeconfigs. */
const parseOnce = memoize((text: string): { readonly document?: unknown } => {
  try {
    const [document] = manifestDocuments(text);
    return { document };
  } catch {
    return {};
  }
});

/** Returns undefined for a file that is not valid YAML. The result is shared, and must not be changed. */
export const parseFirstDocument = (text: string): unknown => parseOnce(text).document;

/** The kubelet reads every file that is not hidden, as YAML or JSON, and skips those that are no pod. */
export function parseStaticPod(path: string, text: string): OtherStaticPod | undefined {
  const pod = podSchema.safeParse(parseFirstDocument(text)).data;
  if (pod === undefined) return undefined;
  const isNetworkAdmin = pod.spec.containers.some(
    ({ securityContext: context }) =>
      context?.privileged === true ||
      context?.capabilities?.add?.some((name) => /^(?:CAP_)?(?:NET_ADMIN|ALL)$/.test(name)),
  );
  return {
    path,
    name: pod.metadata.name,
    namespace: pod.metadata.namespace || 'default',
    mounts: (pod.spec.volumes ?? []).flatMap(({ hostPath }) => (hostPath ? posix.resolve('/', hostPath.path) : [])),
    restartsAlways: (pod.spec.restartPolicy ?? 'Always') === 'Always',
    usesHostNetwork: pod.spec.hostNetwork,
    canHoldAddress: pod.spec.hostNetwork && isNetworkAdmin,
    text,
  };
}

export const otherStaticPodsProbe: Probe<readonly OtherStaticPod[]> = {
  script: named(
    'other-static-pods',
    sh`for path in ${manifestsDir}/*; do
  case ${` ${controlPlaneManifests.join(' ')} `} in *" $path "*) continue ;; esac
  [ ! -f "$path" ] || printf '%s %s\n' "$(base64 -w 0 <"$path")" "$path"
done`,
  ),
  parse: (out) =>
    [...out.toString('utf8').matchAll(/^(\S+) (.+)$/gm)].flatMap(
      ([, content = '', path = '']) => parseStaticPod(path, Buffer.from(content, 'base64').toString('utf8')) ?? [],
    ),
  assumed: [],
};

export const describeStaticPod = ({ namespace, name }: OtherStaticPod): string => `static pod ${namespace}/${name}`;

export const crictl = sh`crictl --runtime-endpoint ${criSocket}`;

/** Lists the running containers of the pod on this node. It takes further flags of `crictl ps`. */
export const listContainers = ({ namespace, name }: OtherStaticPod, node: string): Script =>
  sh`${crictl} ps --label ${`io.kubernetes.pod.namespace=${namespace}`} --label ${`io.kubernetes.pod.name=${name}-${node}`}`;
