// Static pods that kubeadm did not write, such as kube-vip.

import { posix } from 'node:path';
import { parseDocument } from 'yaml';
import { z } from 'zod';
import type { Probe } from '../../lib/index.ts';
import { sh } from '../../lib/index.ts';
import { named } from '../../lib/internal.ts';
import { controlPlaneManifests, etcdManifest } from '../paths.ts';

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
}

const podSchema = z.object({
  kind: z.literal('Pod'),
  metadata: z.object({ name: z.string(), namespace: z.string().nullish() }),
  spec: z.object({
    restartPolicy: z.string().nullish(),
    volumes: z.array(z.object({ hostPath: z.object({ path: z.string() }).nullish() })).nullish(),
  }),
});

/** The kubelet reads every file that is not hidden, as YAML or JSON, and skips those that are no pod. */
function parseManifest(path: string, text: string): OtherStaticPod | undefined {
  const pod = podSchema.safeParse(parseDocument(text, { uniqueKeys: false }).toJS()).data;
  if (pod === undefined) return undefined;
  return {
    path,
    name: pod.metadata.name,
    namespace: pod.metadata.namespace || 'default',
    mounts: (pod.spec.volumes ?? []).flatMap(({ hostPath }) => (hostPath ? posix.resolve('/', hostPath.path) : [])),
    restartsAlways: (pod.spec.restartPolicy ?? 'Always') === 'Always',
  };
}

export const otherStaticPodsProbe: Probe<readonly OtherStaticPod[]> = {
  script: named(
    'other-static-pods',
    sh`for path in ${posix.dirname(etcdManifest)}/*; do
  case ${` ${controlPlaneManifests.join(' ')} `} in *" $path "*) continue ;; esac
  [ ! -f "$path" ] || printf '%s %s\n' "$(base64 -w 0 <"$path")" "$path"
done`,
  ),
  parse: (out) =>
    [...out.toString('utf8').matchAll(/^(\S+) (.+)$/gm)].flatMap(
      ([, content = '', path = '']) => parseManifest(path, Buffer.from(content, 'base64').toString('utf8')) ?? [],
    ),
  assumed: [],
};
