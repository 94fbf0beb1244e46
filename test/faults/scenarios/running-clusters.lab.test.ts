/* evidence
needs: own hosts
keepsDefaultCluster: false
covers: [cluster/features/running-defaults.ts, kube/calico/typha-removal.ts]
proves:
  Clusters of the previous release keep running with the current defaults: cluster with stubs
*/

import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect } from 'vitest';
import { encryptionFile } from '../../../kube/encryption/config.ts';
import { lastRelease as release } from '../../compat/releases.ts';
import { addVars } from '../../e2e/adoption.ts';
import { resetHosts } from '../../e2e/cluster.ts';
import { project } from '../../e2e/project.ts';
import { changed, ssh } from '../../e2e/site.ts';
import { kubernetes } from '../../lab/layout.ts';
import { overrides } from '../../lab/overrides.ts';
import { createProject, editHosts, install, setVars } from '../../lab/quick-start.ts';
import { addressIn, hostsOf, type Shape } from '../../lab/shape.ts';
import { home, packCheckout, packRelease } from '../earlier-release.ts';
import { type Cluster, inProject } from './cluster.ts';
import { createCanary } from './invariants.ts';
import { type Step, scenario } from './scenario.ts';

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

const leaveTypha: Step = {
  title: 'the variant plain deletes Typha, as --check says',
  run(cluster) {
    const listTypha = () => cluster.kubectl('-n kube-system get deployments,services,pdb -o name').match(/.*typha/g);
    expect(listTypha()).toContain('deployment.apps/calico-typha');
    // The stub of Calico has one manifest, which the hosts already have.
    const manifests = Object.entries(overrides.checksums).filter(([key]) => key.startsWith('calico-typha-'));
    const checksums = Object.fromEntries(manifests.map(([key, sum]) => [key.replace('-typha', ''), sum]));
    addVars({ calico: { variant: 'plain' }, checksums });

    const deletion = expect.stringContaining('delete Typha');
    expect(changed(cluster.run('site', '--check'))).toContainEqual(deletion);
    expect(listTypha()).toContain('deployment.apps/calico-typha');
    expect(changed(cluster.run('site'))).toContainEqual(deletion);
    expect(listTypha()).toBeNull();
  },
};

describe.each(Object.entries(earlierProjects))('a project %s', (_, earlier) => {
  const steps = [buildWithRelease, restartNothing, joinWorker, upgradeCluster].map((step) => step(earlier));
  const usesCalico = overrides.network === undefined;
  scenario(inProject, { shape: built, version: kubernetes.previousPatch }, usesCalico ? [...steps, leaveTypha] : steps);
});
