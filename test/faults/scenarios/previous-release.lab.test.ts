/* evidence
needs: own hosts
keepsDefaultCluster: false
covers:
  [cluster/features/running-defaults.ts, commands/bundle, kube/backup, playbooks/bundle.ts, playbooks/mirror.ts,
   playbooks/restore.ts]
proves:
  A dual-stack machine, its backup and its bundle, all from the previous release of konverge: cluster with stubs
  Clusters of the previous release keep running with the current defaults: cluster with stubs
*/

import { mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, describe, expect, vi } from 'vitest';
import { encryptionFile } from '../../../kube/encryption/config.ts';
import { lastRelease as release } from '../../compat/releases.ts';
import { addVars } from '../../e2e/adoption.ts';
import { expectWorkingCluster, resetHosts } from '../../e2e/cluster.ts';
import { project } from '../../e2e/project.ts';
import { changed, ssh } from '../../e2e/site.ts';
import { bundle, hosts, ipv6Address, kubernetes } from '../../lab/layout.ts';
import { overrides } from '../../lab/overrides.ts';
import { createProject, editHosts, install, setVars } from '../../lab/quick-start.ts';
import { addressIn, dualStackVars, hostsOf, type Shape } from '../../lab/shape.ts';
import { setUpstreamReachable } from '../air-gap.ts';
import { bundleFolder, home, packCheckout, packRelease, useOnlyBundle, writeBundle } from '../earlier-release.ts';
import { type Cluster, inProject } from './cluster.ts';
import { createCanary } from './invariants.ts';
import { type Step, scenario } from './scenario.ts';
import { reset, restoreFrom } from './steps.ts';

const machine = bundle.host;
const { address } = hosts[machine];
const shape: Shape = { controlPlane: [machine], workers: [machine], ipv6: true };

/**
 * The changes that CHANGELOG.md announces for the first `site` after the update from that release. The backup program
 * contains the version of konverge, so it changes with each release.
 */
const announced: readonly string[] = [
  `${machine} backup-schedule file /usr/local/sbin/konverge-backup`,
  `${machine} containerd unit containerd.service.d/konverge-order.conf`,
];

afterAll(() => setUpstreamReachable(true));

scenario(inProject, { shape, version: kubernetes.default }, [
  {
    title: `${release} builds a cluster, a backup and a bundle`,
    async run(cluster) {
      resetHosts(shape);
      rmSync(home, { recursive: true, force: true });
      createProject(project, packRelease(release), shape, { labNames: true });
      editHosts(project, (text) => text.replace(`'${address}'`, `$&, ipv6Address: '${ipv6Address(address)}'`));
      addVars(dualStackVars);
      await writeBundle();
      cluster.run('site');
      createCanary(cluster);
      cluster.kubectl('create configmap before');
      cluster.run('backup');
    },
  },
  {
    title: 'after the update of konverge, site makes only the announced changes',
    run(cluster) {
      install(project, packCheckout());

      // Without the roles of these changes, the check finds no drift.
      const roles = announced.map((line) => line.split(' ')[1]).join(',');
      const check = cluster.attempt('site', '--check', '--exit-code');
      expect([check.code, changed(check)]).toEqual([5, announced]);
      expect(changed(cluster.run('site', '--check', '--exit-code', '--skip-tags', roles))).toEqual([]);

      expect(changed(cluster.run('site'))).toEqual(announced);
      cluster.run('site', '--check', '--exit-code');
      expectWorkingCluster(shape, { from: machine, to: machine, family: 'IPv6' });
      const fields = '{.status.addresses[?(@.type=="InternalIP")].address},{.spec.podCIDRs[*]}';
      expect(cluster.kubectl(`get node ${machine} -o jsonpath=${fields}`)).toBe(
        `${address} ${ipv6Address(address)},10.244.0.0/24 fd00:10:244::/64`,
      );
    },
  },
  {
    title: `restore brings back the backup of ${release}`,
    run(cluster) {
      const [file = ''] = readdirSync(join(project, 'backups')).filter((name) => name.endsWith('.tgz'));
      return restoreFrom(cluster, join(project, 'backups', file));
    },
  },
  {
    title: `a new machine without access to upstream becomes a cluster from the bundle of ${release}`,
    async run(cluster) {
      vi.stubEnv('KONVERGE_LAB_BUNDLE', bundleFolder);
      resetHosts(shape);
      await useOnlyBundle();
      cluster.run('mirror');
      await cluster.runWithKill('site');
      createCanary(cluster);
      // The image of the test's workload is not in the bundle.
      await setUpstreamReachable(true);
    },
  },
  reset,
]);

// The defaults of the checkout must not disturb a running cluster. `-t 'from init'` and `-t 'only the version'` select one.

const joining = 'xn05';
const built: Shape = { controlPlane: ['xn01', 'xn02', 'xn03'], workers: ['xn04'] };
const grown: Shape = { ...built, workers: ['xn04', joining] };

interface EarlierProject {
  /** Edits the vars that `createProject` has written, before the cluster is built. */
  readonly prepare: () => void;
  readonly isEncrypted: boolean;
  readonly encapsulation: 'ipip' | 'vxlan';
}

const earlierProjects: Readonly<Record<string, EarlierProject>> = {
  'from init': {
    // The lab's overrides have replaced the section that `init` wrote.
    prepare: () => addVars({ containerd: { startsBeforeKubelet: true } }),
    isEncrypted: true,
    encapsulation: 'vxlan',
  },
  'with only the version': {
    prepare() {
      const removed = ['calico', 'security', 'backup', 'timezone', 'drain'].map((name) => [name, undefined]);
      setVars(project, { ...Object.fromEntries(removed), kubeadm: overrides.kubeadm });
    },
    isEncrypted: false,
    encapsulation: 'ipip',
  },
};

const listProcesses = `crictl ps -q | sort
for unit in containerd kubelet chrony konverge-haproxy; do echo "$unit $(systemctl show --value -p InvocationID "$unit")"; done`;

/** Returns the running containers of each host, and the current start of each service. */
const readProcesses = ({ shape: current }: Cluster): readonly string[] =>
  hostsOf(current).map((host) => `${host}\n${ssh(host, listProcesses)}`);

/** Returns the checksum of each control-plane node's encryption keys, or an empty string. */
const readKeys = (): readonly string[] =>
  built.controlPlane.map((host) => ssh(host, `[ ! -e ${encryptionFile} ] || sha256sum ${encryptionFile}`));

/** Runs an operation, and expects that the cluster then has the keys and the Calico with which it was built. */
function expectKept(cluster: Cluster, { isEncrypted, encapsulation }: EarlierProject, operation: () => void): void {
  const keys = readKeys();
  expect(keys.map((sum) => sum !== '')).toEqual(keys.map(() => isEncrypted));
  operation();
  expect(readKeys()).toEqual(keys);

  if (overrides.network !== undefined) return;
  const variable = `CALICO_IPV4POOL_${encapsulation.toUpperCase()}`;
  const mode = `{.spec.template.spec.containers[0].env[?(@.name=="${variable}")].value}`;
  expect(cluster.kubectl(`-n kube-system get daemonset calico-node -o jsonpath=${mode}`)).toBe('Always');
  const service = cluster.kubectl('-n kube-system get configmap calico-config -o jsonpath={.data.typha_service_name}');
  expect(service).not.toBe('none');
}

const buildWithRelease = (earlier: EarlierProject): Step => ({
  title: `${release} builds the cluster`,
  isOutage: true,
  isUnfinished: true,
  run(cluster) {
    resetHosts(grown);
    rmSync(home, { recursive: true, force: true });
    createProject(project, packRelease(release), built, { labNames: true });
    earlier.prepare();
    // konverge refuses the etcd image that this version selects.
    addVars({ versions: { kubernetes: cluster.version }, kubeadm: { etcdImage: { imageTag: '3.6.5-0' } } });
    cluster.run('site');
    createCanary(cluster);
  },
});

const restartNothing = (earlier: EarlierProject): Step => ({
  title: 'the new site restarts no container and no service, and adds no key',
  run(cluster) {
    install(project, packCheckout());
    // As if the vars had never named the lab's time server: this host must keep the chrony.conf that it has.
    mkdirSync(join(project, 'host_vars'), { recursive: true });
    writeFileSync(join(project, 'host_vars/xn04.yaml'), 'chrony: { servers: [] }\n');

    const processes = readProcesses(cluster);
    for (const text of processes) expect(text).toMatch(/^[0-9a-f]{64}$[^]*^containerd \w{32}\nkubelet \w{32}$/m);
    expectKept(cluster, earlier, () => cluster.run('site'));
    expect(readProcesses(cluster)).toEqual(processes);

    const warnings = cluster.status().findings.filter(({ message }) => message.includes('Secrets in etcd are not'));
    expect(warnings).toHaveLength(earlier.isEncrypted ? 0 : 1);
  },
});

const joinWorker = (earlier: EarlierProject): Step => ({
  title: 'a node joins',
  state: { shape: grown },
  run(cluster) {
    const entry = `${joining}: { address: '${addressIn(grown, joining)}', ssh },`;
    editHosts(project, (text) => text.replace(/^ {4}xn04: .*$/m, `$&\n    ${entry}`));
    editHosts(project, (text) => text.replace("workers: ['xn04'", `$&, '${joining}'`));
    expectKept(cluster, earlier, () => cluster.run('site'));
  },
});

const upgradeCluster = (earlier: EarlierProject): Step => ({
  title: 'upgrade passes, for Secrets in plain text only once they are chosen',
  state: { version: kubernetes.default },
  run(cluster) {
    addVars({ versions: { kubernetes: cluster.version } });
    if (!earlier.isEncrypted) {
      const refused = cluster.attempt('upgrade');
      expect([refused.code, changed(refused)]).toEqual([2, []]);
      expect(JSON.stringify(refused.failures)).toContain('security.encryption is not set');
      addVars({ security: { encryption: false } });
    }
    expectKept(cluster, earlier, () => cluster.run('upgrade'));
  },
});

describe.each(Object.entries(earlierProjects))('a project %s', (_, earlier) => {
  const steps = [buildWithRelease, restartNothing, joinWorker, upgradeCluster].map((step) => step(earlier));
  scenario(inProject, { shape: built, version: kubernetes.previousPatch }, steps);
});
