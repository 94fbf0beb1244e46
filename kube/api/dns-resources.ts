import { type Change, type Resource, refused, sh } from '../../lib/index.ts';
import {
  diffResources,
  kubeadmResources,
  mergeResources,
  parseResources,
  type Resources,
} from '../kubeadm/pod-settings.ts';
import { type ApiServer, apiProbe, defineKubectl } from './kubectl.ts';

/** Arguments of kubectl that print the resources of CoreDNS's container, or nothing if it has no Deployment. */
export const getDnsResources: readonly string[] = [
  ...'-n kube-system get deployment coredns --ignore-not-found -o'.split(' '),
  'jsonpath={.spec.template.spec.containers[?(@.name=="coredns")].resources}',
];

export const parseDnsResources = (text: string): Resources | undefined =>
  text.trim() === '' ? undefined : parseResources(JSON.parse(text));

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
      const patch = { spec: { template: { spec: { containers: [container] } } } };
      // The spread of the new pods is checked again: see dnsSpread.
      const metadata = { annotations: { 'konverge/dns-spread': null } };
      await host.run(
        sh`${defineKubectl(api)}
k -n kube-system patch deployment coredns -p ${JSON.stringify({ metadata, ...patch })}`,
        { what: 'set the resources of CoreDNS' },
      );
    },
  };
}
