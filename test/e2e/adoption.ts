import { readdirSync, readFileSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect } from 'vitest';
import { parseFields } from '../../commands/adopt/read/api.ts';
import { deepMerge } from '../../lib/internal.ts';
import type { ClientResult } from '../faults/api-client.ts';
import { withApiClient } from '../faults/api-client.ts';
import { atText, killAt } from '../faults/kill-playbook.ts';
import type { ContainerName } from '../lab/layout.ts';
import { busyboxImage, kubernetes } from '../lab/layout.ts';
import { overrides } from '../lab/overrides.ts';
import { editHosts, install, loginFlags, pack, setVars } from '../lab/quick-start.ts';
import { newestVersions } from '../lab/releases.ts';
import type { Shape } from '../lab/shape.ts';
import { addressIn, hostsOf } from '../lab/shape.ts';
import { compareSnapshots, takeSnapshot } from '../lab/snapshot.ts';
import { expectVersion, expectWorkingCluster, kubectlIn } from './cluster.ts';
import { expectNoChanges, konverge, konvergeArgs, project, readStatus, tryKonverge } from './project.ts';
import { lab, resourceEvent, ssh } from './site.ts';

/** The steps that the adoption tests share. Each works on the project of project.ts, as a user would. */

const kubectl = (shape: Shape, args: string): string => kubectlIn(shape, args.split(' '));

const template = (name: string, script: string, more = {}) => ({
  selector: { matchLabels: { app: name } },
  template: {
    metadata: { labels: { app: name } },
    spec: {
      tolerations: [{ key: 'node-role.kubernetes.io/control-plane', operator: 'Exists' }],
      // The program ignores SIGTERM, so it serves until kube-proxy has dropped it.
      terminationGracePeriodSeconds: 5,
      containers: [{ name, image: busyboxImage, command: ['sh', '-c', script] }],
      ...more,
    },
  },
});

/** Starts a Service, and a pod on the last host that calls it by name without retries. A drain does not evict the caller. */
export function startWorkload(shape: Shape): void {
  const call = 'while :; do result=$(wget -T 5 -qO- http://shop 2>&1); echo "$(date +%s) $result"; sleep 0.5; done';
  const object = (apiVersion: string, kind: string, name: string, spec: object) => ({
    apiVersion,
    kind,
    metadata: { name },
    spec,
  });
  const items = [
    object('apps/v1', 'Deployment', 'shop', {
      replicas: 2,
      ...template('shop', 'echo ok >/tmp/index.html && exec httpd -f -p 8080 -h /tmp'),
    }),
    object('policy/v1', 'PodDisruptionBudget', 'shop', { minAvailable: 1, selector: { matchLabels: { app: 'shop' } } }),
    object('v1', 'Service', 'shop', { selector: { app: 'shop' }, ports: [{ port: 80, targetPort: 8080 }] }),
    object('apps/v1', 'DaemonSet', 'caller', template('caller', call, { nodeSelector: { tier: 'front' } })),
    { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'test' }, stringData: { password: 'canary' } },
  ];
  kubectl(shape, `label --overwrite node ${lastHost(shape)} tier=front`);
  kubectl(shape, `taint --overwrite node ${lastHost(shape)} tier=front:PreferNoSchedule`);
  kubectlIn(shape, ['apply', '-f', '-'], JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
  for (const name of ['-n kube-system deployment/coredns', 'deployment/shop', 'daemonset/caller'])
    kubectl(shape, `rollout status --timeout=300s ${name}`);
}

const lastHost = (shape: Shape): ContainerName => hostsOf(shape).at(-1) ?? expect.unreachable();

export const readProjectFile = (path: string): string => readFileSync(join(project, path), 'utf8');

/** Merges vars into group_vars/all.yaml. */
export const addVars = (vars: Readonly<Record<string, unknown>>): void =>
  setVars(project, deepMerge(parseFields(readProjectFile('group_vars/all.yaml')), vars));

/** Runs an operation, and expects that it changes no file, unit or package on the hosts. */
export async function withoutChanges<T>(shape: Shape, operation: () => T): Promise<T> {
  const snapshots = () => Promise.all(hostsOf(shape).map(takeSnapshot));
  const before = await snapshots();
  const result = operation();
  expect((await snapshots()).flatMap((after, i) => compareSnapshots(before[i] ?? {}, after))).toEqual([]);
  return result;
}

/**
 * Installs the package, runs `init --from`, and adds where the lab's downloads are. Returns the output of `init`.
 * @param ownVars - what the last host has in host_vars beside its label and taint
 */
export async function discoverProject(shape: Shape, ownVars: object = {}): Promise<string> {
  rmSync(dirname(project), { recursive: true, force: true });
  install(project, process.env['KONVERGE_LAB_SOURCE'] ?? pack(dirname(project)));
  const from = addressIn(shape, shape.controlPlane[0] ?? expect.unreachable());
  const { stdout } = await withoutChanges(shape, () => konverge('init', '--from', from, ...loginFlags));
  expect(parseFields(readProjectFile(`host_vars/${lastHost(shape)}.yaml`))).toEqual({
    ...ownVars,
    node: { labels: { tier: 'front' }, taints: { tier: ['front:PreferNoSchedule'] } },
  });
  const { mirror, chrony, checksums, haproxy, kubeadm } = overrides;
  const { cniPlugins, crictl, nerdctl } = newestVersions();
  addVars({
    mirror,
    chrony,
    checksums,
    haproxy,
    kubeadm: { ignorePreflightErrors: kubeadm.ignorePreflightErrors },
    versions: { cniPlugins, crictl, nerdctl },
  });
  return stdout;
}

/** Lists the objects that an adoption must keep, with the addresses of Services. */
const listObjects = (shape: Shape): readonly string[] =>
  kubectl(
    shape,
    'get -A nodes,services,configmaps,secrets,deployments,daemonsets,crds --no-headers -o custom-columns=:.metadata.name,:.metadata.uid,:.spec.clusterIP',
  )
    .replaceAll(/ +/g, ' ')
    .split('\n')
    // These expire by themselves.
    .filter((line) => !/^(?:bootstrap-token|kubeadm-certs)/.test(line));

/** Lists the pods of the workload with their addresses and restart counts. */
export const listPods = (shape: Shape, selector = 'app'): string =>
  kubectl(
    shape,
    `get pods -l ${selector} -o custom-columns=:.metadata.uid,:.status.podIP,:.status.containerStatuses[0].restartCount`,
  );

/** Runs `adopt`, first killed at each of the events with these texts. Expects that nothing is lost and no call of the Service fails. */
export async function adoptUnderLoad(
  shape: Shape,
  kills: readonly string[],
  ...args: readonly string[]
): Promise<ClientResult> {
  const first = shape.controlPlane[0] ?? expect.unreachable();
  const [objects, caller, kubeconfig] = [
    listObjects(shape),
    listPods(shape, 'app=caller'),
    ssh(first, 'cat /etc/kubernetes/admin.conf'),
  ];
  const since = new Date().toISOString();
  const result = await withApiClient({ on: lastHost(shape) }, 'adopt', async () => {
    for (const text of kills) {
      const changes = (event: unknown) =>
        resourceEvent.safeParse(event).data?.status === 'changed' ? atText(text)(event) : undefined;
      expect(await killAt(changes, konvergeArgs('adopt', '--json', ...args), project)).toEqual({
        killedAt: text,
        failures: [],
      });
      if (text !== kills[0]) continue;
      expect(
        readStatus()
          .findings.map(({ message }) => message)
          .join(),
      ).toContain('adopt was started but has not finished');
      expect(tryKonverge('site', '--json').stdout).toContain('the adoption of the host has not finished');
    }
    konverge('adopt', '--json', ...args);
  });
  const calls = kubectl(shape, `logs daemonset/caller --since-time=${since}`).split('\n');
  process.stdout.write(`adopt: ${calls.length} calls of the Service\n`);
  expect.soft(calls.filter((line) => !line.endsWith(' ok'))).toEqual([]);
  expect(listObjects(shape)).toEqual(expect.arrayContaining([...objects]));
  expect(listPods(shape, 'app=caller')).toBe(caller);
  for (const host of hostsOf(shape))
    expect.soft(ssh(host, "journalctl -u containerd | grep 'cleaning leaked shim' || :"), host).toBe('');
  expect(
    atob(
      ssh(
        first,
        'cat >/root/old.conf && kubectl --kubeconfig /root/old.conf get secret test -o jsonpath={.data.password}',
        kubeconfig,
      ),
    ),
  ).toBe('canary');
  expect(readdirSync(join(project, 'backups')).filter((name) => name.endsWith('.tgz'))).toHaveLength(1);
  return result;
}

export function expectUpgrade(shape: Shape): void {
  addVars({ versions: { kubernetes: kubernetes.default } });
  konverge('upgrade', '--json');
  expectVersion(shape, kubernetes.default);
  expectNoChanges('site');
}

export function expectRenewal(shape: Shape): void {
  const read = () =>
    shape.controlPlane.map((host) =>
      ssh(host, 'openssl s_client -connect 127.0.0.1:6443 </dev/null 2>/dev/null | openssl x509 -noout -serial'),
    );
  const before = read();
  konverge('renew', '--json', '--force');
  expect(read().filter((serial) => before.includes(serial))).toEqual([]);
}

export const readSecret = (shape: Shape): string =>
  atob(kubectl(shape, 'get secret test -o jsonpath={.data.password}'));

export function expectRestore(shape: Shape, clusterName: string): void {
  konverge('backup', '--json');
  kubectl(shape, 'delete secret test');
  konverge('restore', '--json', '--from', readStatus().backup?.file ?? '', '--yes', clusterName);
  expect(readSecret(shape)).toBe('canary');
}

/** Adds a new machine to the workers of the inventory. */
export function addWorker(shape: Shape, newWorker: ContainerName): void {
  lab('reset', newWorker);
  editHosts(project, (text) =>
    text
      .replace('hosts: {', `$&\n${newWorker}: { address: '${addressIn(shape, newWorker)}', ssh },`)
      .replace('workers: [', `$&'${newWorker}', `),
  );
}

/** Adds a worker with `site`, and expects that its pods reach a Service by name. */
export function expectNewWorker(shape: Shape, newWorker: ContainerName): void {
  addWorker(shape, newWorker);
  konverge('site', '--json');
  kubectl(shape, `wait --for=condition=Ready --timeout=180s node/${newWorker}`);
  expectWorkingCluster(
    { ...shape, workers: [...(shape.workers ?? []), newWorker] },
    { from: newWorker, to: lastHost(shape) },
  );
  expectNoChanges('site');
}
