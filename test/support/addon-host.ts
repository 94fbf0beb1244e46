import { readFileSync } from 'node:fs';
import { addonSteps } from '../../cluster/features/addons/index.ts';
import { addonFindings, probeAddons } from '../../cluster/features/addons/status.ts';
import { keepInstalled } from '../../cluster/features/upgrade/keep-installed.ts';
import type { ClusterVars } from '../../cluster/vars.ts';
import { adminConf, caFile, kubeletClientFile } from '../../kube/paths.ts';
import { runBatched } from '../../lib/connection/host-session.ts';
import type { Session } from '../../lib/connection/session.ts';
import { parseProbeResult } from '../../lib/engine/results.ts';
import { hostSet, type Probe, type Step } from '../../lib/index.ts';
import { fakeFacts } from '../../lib/testing/hosts.ts';
import type { AppliedChange } from '../../lib/testing/recorder.ts';
import { realHosts } from '../../lib/testing/test-hosts.ts';
import type { ApiServer } from './api-server.ts';
import { loadFixture } from './inventory.ts';
import { sessionOn } from './resource-harness.ts';
import { sandbox } from './sandbox.ts';

export interface AddonProject {
  /** The var `addons`, as data or YAML. */
  readonly addons: object | string;
  readonly vars?: object;
  /** The name of a second host of the inventory, on which no step runs. */
  readonly worker?: string;
  /** By path from the inventory's folder, with a leading slash. */
  readonly files?: Readonly<Record<string, string>>;
  readonly env?: Readonly<Record<string, string>>;
}

export interface AddonRun {
  readonly changes: readonly AppliedChange[];
  readonly names: readonly string[];
  /** The text of each change line. */
  readonly lines: readonly string[];
  readonly notes: readonly string[];
}

/** Loads a project with one control-plane node, whose API server is at this port of the loopback address. */
export async function loadAddonProject(
  { addons, worker, vars = {}, files = {}, env = {} }: AddonProject,
  apiPort = 6443,
) {
  const fields = Object.entries({ versions: { kubernetes: '1.34.3' }, chrony: { pools: ['ntp.test'] }, ...vars });
  const text = [...fields, ['addons', addons] as const]
    .map(([name, value]) => `${name}: ${typeof value === 'string' ? value : JSON.stringify(value)}\n`)
    .join('');
  const { hosts, folder } = await loadFixture({
    files: { ...files, 'all.yaml': text },
    hosts: { cp1: { address: '192.168.10.11' }, ...(worker && { [worker]: { address: '192.168.10.12' } }) },
    groups: { controlPlane: ['cp1'], ...(worker && { workers: [worker] }) },
    env,
  });
  const local = hosts.map((host) => ({
    ...host,
    address: '127.0.0.1',
    vars: { ...host.vars, cluster: { ...host.vars.cluster, apiPort } },
  }));
  return { hosts: local, steps: addonSteps(hostSet(local), folder) };
}

/** A sandbox that is a control-plane node of `api`, on which the steps of add-ons run in the real engine. */
export async function addonHost(api: ApiServer) {
  const box = await sandbox();
  const kubeconfig = readFileSync(api.kubeconfig, 'utf8');
  const pem = (field: string): string => atob(new RegExp(`${field}-data: (.*)`).exec(kubeconfig)?.[1] ?? '');
  await box.put(adminConf, kubeconfig, 0o600);
  await box.put(caFile, pem('certificate-authority'));
  await box.put(kubeletClientFile, pem('client-certificate') + pem('client-key'), 0o600);
  const configMaps = '/api/v1/namespaces/kube-system/configmaps';
  if ((await api.call('GET', `${configMaps}/kubeadm-config`)) === undefined)
    await api.call('POST', configMaps, { metadata: { name: 'kubeadm-config' } });
  const port = Number(/127\.0\.0\.1:(\d+)/.exec(kubeconfig)?.[1]);
  const { path = [], env = {} } = api.environment();
  const direct = sessionOn('dash', { ...box.environment, path, env }, 'cp1');
  const session: Session = {
    ...direct,
    run: (scripts, options) =>
      options?.repeatable === true ? runBatched(scripts, (batch) => direct.run(batch)) : direct.run(scripts, options),
  };
  const read = async <State>(_: string, probe: Probe<State>): Promise<State> =>
    parseProbeResult(probe, (await session.run([probe.script]))[0], 'read');

  async function run(
    project: AddonProject,
    playbook: 'site' | 'upgrade' | 'verify' | readonly Step<ClusterVars>[],
    check = false,
  ): Promise<AddonRun> {
    const { hosts, steps } = await loadAddonProject(project, port);
    const engine = realHosts(hosts, async (view) => ({
      host: { ...view, ssh: {}, become: { method: 'none' }, local: false },
      session,
      facts: fakeFacts(view, 'debian'),
    }));
    const playbooks = {
      site: steps.install.map(keepInstalled),
      upgrade: steps.install,
      verify: steps.verify,
    };
    const selected: readonly Step<ClusterVars>[] = typeof playbook === 'string' ? playbooks[playbook] : playbook;
    for (const step of selected) await engine.run(step, 'cp1', { check });
    const changes = engine.appliedChanges.filter(({ status }) => status !== 'ok');
    const lines = changes.flatMap((change) => change.changes.map(({ path: text }) => text));
    return { changes, names: changes.map(({ name }) => name), lines, notes: engine.notes };
  }

  return {
    box,
    run,
    async status(project: AddonProject) {
      const [host] = (await loadAddonProject(project, port)).hosts;
      const states = host === undefined ? [] : await probeAddons({ read }, host);
      return { states, findings: states.flatMap(addonFindings) };
    },
  };
}
