// Compares the objects of CoreDNS and kube-proxy, which every `kubeadm upgrade` replaces with its own.

import { z } from 'zod';
import type { ClusterVars } from '../../../cluster/vars.ts';
import { probeKubectl } from '../../../kube/api/kubectl.ts';
import { kubeadmResources, mergeResources, onePerNodeAffinity } from '../../../kube/kubeadm/pod-settings.ts';
import { parseDocuments } from '../../../kube/manifests/cluster-manifest.ts';
import { type Probe, sh } from '../../../lib/index.ts';
import { getAtPath, sections } from '../../../lib/internal.ts';
import { isApiDefault } from './api-defaults.ts';
import { type Field, flatten, listLines, type Replacement } from './fields.ts';
import { podFields, withSpellingOf } from './pods.ts';
import type { Subject } from './subject.ts';

const objectSchema = z.object({
  kind: z.string(),
  metadata: z.object({ name: z.string() }),
  spec: z.record(z.string(), z.unknown()).default({}),
  data: z.record(z.string(), z.string()).default({}),
});

type ApiObject = z.output<typeof objectSchema>;

/** Reads the running objects, and those that kubeadm generates from `config`. */
const addonsProbe = (config: string): Probe<Readonly<Record<'current' | 'desired', readonly ApiObject[]>>> =>
  sections(
    'adopt-addons',
    {
      current: sh`${probeKubectl()} -n kube-system get deployment/coredns service/kube-dns configmap/coredns daemonset/kube-proxy configmap/kube-proxy --ignore-not-found -o json || exit`,
      desired: sh`d=$(mktemp -d) || exit 1
trap 'rm -rf "$d"' EXIT
printf %s ${config} >"$d/config"
for addon in coredns kube-proxy; do kubeadm init phase addon "$addon" --config "$d/config" --print-manifest </dev/null || exit; done`,
    },
    (output) => {
      const objects = z.array(objectSchema);
      const [list] = parseDocuments(output('current'));
      return {
        current: objects.parse(getAtPath(list, ['items']) ?? []),
        desired: objects.parse(parseDocuments(output('desired'))),
      };
    },
  );

/** The lines of kubeadm's Corefile, as coredns/corefile-migration recognizes it. */
const defaultCorefileLine =
  /^(?:\.:53 \{|\}|errors|health(?: \{)?|lameduck 5s|ready|kubernetes .*|pods insecure|fallthrough in-addr\.arpa ip6\.arpa|ttl 30|prometheus :9153|forward \. \S+(?: \{)?|max_concurrent 1000|cache 30(?: \{)?|disable \w+ \S+|loop|reload|loadbalance)$/;

/** kubeadm keeps an edited Corefile, unless only its one name server differs. It can drop the other entries. */
function dataFields(data: ApiObject['data']): readonly Field[] {
  const lines = listLines(data['Corefile'] ?? '').map((line) => line.replaceAll(/\s+/g, ' '));
  const isReplaced = lines.every((line) => defaultCorefileLine.test(line));
  const upstreams = isReplaced ? lines.flatMap((line) => /^forward \. (\S+)/.exec(line)?.[1] ?? []) : [];
  return [...flatten({ forward: upstreams }), ...Object.keys(data).map((key): Field => [key, ''])];
}

function objectFields({ spec: { template, ...spec }, data }: ApiObject): readonly Field[] {
  const fields = [...flatten(spec), ...(template === undefined ? [] : podFields(template)), ...dataFields(data)];
  return fields.filter((field) => !isApiDefault(field));
}

/** Applies the vars that `upgrade` keeps in CoreDNS's objects. */
function withCorednsVars(fields: readonly Field[], { coredns }: ClusterVars): readonly Field[] {
  const resources = mergeResources(kubeadmResources.coredns, coredns?.resources);
  const upstreams = coredns?.upstreams ?? [];
  const placement = coredns?.onePerNode === true && { affinity: onePerNodeAffinity(true) };
  return fields.flatMap(([key, value]) => {
    if (key === 'forward' && upstreams.length > 0) return flatten(upstreams, key);
    if (key === 'image') return [[key, value] as const, ...flatten({ resources, ...placement })];
    return key.startsWith('resources.') ? [] : [[key, value] as const];
  });
}

export async function compareAddons({ host, vars, config, read }: Subject): Promise<readonly Replacement[]> {
  const { current, desired } = await read(host.name, addonsProbe(config));
  return current.flatMap((object) => {
    const { kind, metadata } = object;
    const next = desired.find((other) => other.kind === kind && other.metadata.name === metadata.name);
    if (next === undefined) return [];
    const before = objectFields(object);
    const after = metadata.name === 'coredns' ? withCorednsVars(objectFields(next), vars) : objectFields(next);
    const name = `the ${kind} ${metadata.name}`;
    return { id: metadata.name, name, replacedBy: 'upgrade', before, after: withSpellingOf(before, after) };
  });
}
