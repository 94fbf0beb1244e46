import type { AnsibleInventory } from '../../lib/ansible/read-inventory.ts';

/** The groups on whose hosts a konverge var has an effect. The first match counts; other vars affect every host. */
const scopes: readonly (readonly [RegExp, readonly string[]])[] = [
  [/^kubeadm\.(?:apiServer|controllerManager|scheduler|etcd|taint)|^keepalived\./, ['controlPlane']],
  [/^(?:kubeadm|containerd|calico|node)\./, ['controlPlane', 'workers']],
];

/** Lists the hosts on which the konverge var with this dotted path has an effect. */
export function listAffectedHosts({ hosts, groups }: AnsibleInventory, path: string): readonly string[] {
  const names = scopes.find(([pattern]) => pattern.test(path))?.[1];
  return names === undefined ? Object.keys(hosts) : names.flatMap((name) => groups[name] ?? []);
}

export function affectsHost({ groups }: AnsibleInventory, path: string, host: string): boolean {
  const names = scopes.find(([pattern]) => pattern.test(path))?.[1];
  return names?.some((name) => groups[name]?.includes(host) === true) ?? true;
}
