import { isDeepStrictEqual } from 'node:util';
import { type Change, type Resource, refused, type Script, sh } from '../../lib/index.ts';
import {
  diffResources,
  kubeadmResources,
  mergeResources,
  onePerNodeAffinity,
  onePerNodeTerms,
  parseResources,
  type Resources,
} from '../kubeadm/pod-settings.ts';
import { type ApiServer, apiProbe, defineKubectl } from './kubectl.ts';

const getDeployment = '-n kube-system get deployment coredns --ignore-not-found -o'.split(' ');

/** Arguments of kubectl that print the resources of CoreDNS's container, or nothing if it has no Deployment. */
export const getDnsResources: readonly string[] = [
  ...getDeployment,
  'jsonpath={.spec.template.spec.containers[?(@.name=="coredns")].resources}',
];

export const parseDnsResources = (text: string): Resources | undefined =>
  text.trim() === '' ? undefined : parseResources(JSON.parse(text));

/** Arguments of kubectl that print the required anti-affinity of CoreDNS's pods, if they have one. */
export const getDnsAntiAffinity: readonly string[] = [
  ...getDeployment,
  'jsonpath={.spec.template.spec.affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution}',
];

export const isOnePerNode = (text: string): boolean =>
  text.trim() !== '' && isDeepStrictEqual(JSON.parse(text), onePerNodeTerms);

function patchPods(spec: object, api: ApiServer): Script {
  // The spread of the new pods is checked again: see dnsSpread.
  const metadata = { annotations: { 'konverge/dns-spread': null } };
  return sh`${defineKubectl(api)}
k -n kube-system patch deployment coredns -p ${JSON.stringify({ metadata, spec: { template: { spec } } })}`;
}

const listChanges = (current: Resources, changes: Resources = {}): readonly Change[] =>
  (['requests', 'limits'] as const).flatMap((section) =>
    Object.entries(changes[section] ?? {}).map(([name, value]) => ({
      path: `${section}.${name}`,
      from: current[section]?.[name]?.toString(),
      to: value?.toString(),
    })),
  );

/** Gives CoreDNS kubeadm's resources with `changes` applied. Its Deployment then replaces the pods one by one. */
export function dnsResources(changes: Resources | undefined, api: ApiServer): Resource<Resources | undefined> {
  const desired = mergeResources(kubeadmResources.coredns, changes);
  return {
    kind: 'coredns',
    id: 'resources',
    probe: apiProbe('coredns-resources', api, sh`k ${getDnsResources}`, parseDnsResources),
    refuse: (current) =>
      current === undefined && changes !== undefined
        ? refused('the cluster has no Deployment kube-system/coredns with a container coredns', {
            fix: "remove coredns.resources: it configures only kubeadm's CoreDNS",
          })
        : undefined,
    diff: (current) => (current === undefined ? [] : listChanges(current, diffResources(current, desired))),
    async apply(host, current = {}) {
      const container = { name: 'coredns', resources: diffResources(current, desired) };
      await host.run(patchPods({ containers: [container] }, api), { what: 'set the resources of CoreDNS' });
    },
  };
}

/** Requires, or no longer requires, that the pods of CoreDNS run on different nodes. */
export function dnsOnePerNode(isRequired: boolean, api: ApiServer): Resource<boolean> {
  return {
    kind: 'coredns',
    id: 'placement',
    probe: apiProbe('coredns-placement', api, sh`k ${getDnsAntiAffinity}`, isOnePerNode),
    diff: (current) =>
      current === isRequired ? [] : [{ path: 'onePerNode', from: `${current}`, to: `${isRequired}` }],
    async apply(host) {
      const script = patchPods({ affinity: onePerNodeAffinity(isRequired) }, api);
      await host.run(script, { what: 'set the anti-affinity of CoreDNS' });
    },
  };
}
