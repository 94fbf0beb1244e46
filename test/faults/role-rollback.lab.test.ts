/* evidence
needs: own hosts
keepsDefaultCluster: true
covers:
  [kube/kubelet, lib/engine/rollback, roles/buildkit, roles/chrony, roles/containerd, roles/haproxy, roles/keepalived,
   roles/kubelet-config, roles/local-haproxy]
proves:
  Rollback of the built-in roles: hosts without a cluster
*/

import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, symlinkSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { afterEach, beforeAll, describe, expect, test, vi } from 'vitest';
import { changed, env, expectSuccess, lab, playbookArgs, runNode, ssh } from '../e2e/site.ts';
import { installCommand } from '../lab/install.ts';
import { containerHosts, kubernetes, mirror, network } from '../lab/layout.ts';
import { overrides } from '../lab/overrides.ts';
import { tempDir } from '../support/resource-harness.ts';
import { type RoleWithRollback, rolesWithRollback } from '../support/restarting-roles.ts';
import { plainInventory } from './plain-hosts.ts';

// systemd and all daemons are real, except the lab's stub of buildkitd. The kubelet runs without an API server.

const hosts = ['en20', 'en21'] as const;
const playbookFile = 'test/faults/role-playbook.ts';

interface Case {
  readonly unit: string;
  readonly files: string;
  readonly vars: object;
  readonly bad: object;
  readonly better: object;
  /** Prints what the daemon has loaded, which `better` changes. */
  readonly loaded: string;
  /** A drop-in that fails with `bad`, if the daemon accepts all that the role does. */
  readonly guard?: string;
}

const release = (name: string) => ({
  version: Object.entries(overrides.versions).find(([key]) => key === name)?.[1],
  mirror: overrides.mirror,
  checksums: overrides.checksums,
});
const backends = [{ name: 'api', address: '127.0.0.1', port: 6444 }];
const checkedBackends = (port: number) => `curl -fsS 'http://127.0.0.1:${port}/stats;csv' | cut -d , -f 1,2`;
const moreBackends = { backends: [...backends, { name: 'second', address: '127.0.0.1', port: 6445 }] };

const cases: Record<RoleWithRollback, Case> = {
  containerd: {
    unit: 'containerd',
    files: '/etc/containerd/config.toml /etc/containerd/*.env /etc/systemd/system/containerd.service',
    vars: {
      ...release('containerd'),
      restrictOomScoreAdj: true,
      openFiles: 19_000,
      proxy: { http: 'http://svc:sesame@127.0.0.1:3128', https: 'http://svc:sesame@127.0.0.1:3128', except: [] },
    },
    // sshd has this port. The restored unit needs the proxy's file.
    bad: { extra: '[metrics]\naddress = "127.0.0.1:22"', proxy: undefined },
    better: { openFiles: 18_000 },
    loaded: `ctr version >/dev/null && grep 'open files' /proc/$(systemctl show --value -p MainPID containerd)/limits`,
  },
  buildkit: {
    unit: 'buildkit',
    files: '/etc/buildkit/* /etc/systemd/system/buildkit.service',
    vars: { ...release('buildkit'), enabled: true },
    bad: { namespace: 'broken' },
    better: { namespace: 'better' },
    loaded: 'cat /run/buildkitd.toml',
    guard: `ExecStartPre=/bin/sh -c 'cp /etc/buildkit/buildkitd.toml /run/ && ! grep -q broken /run/buildkitd.toml'`,
  },
  'kubelet-config': {
    unit: 'kubelet',
    files: '/var/lib/kubelet/config.yaml /var/lib/kubelet/kubeadm-flags.env',
    vars: { step: 'node', kubelet: { maxPods: 50 } },
    bad: { kubelet: { maxPods: 50, tlsCertFile: '/srv/missing.crt', tlsPrivateKeyFile: '/srv/missing.key' } },
    better: { kubelet: { maxPods: 60 } },
    loaded: `curl -fsSk https://127.0.0.1:10250/configz | grep -o '"maxPods":[0-9]*'`,
  },
  chrony: {
    unit: 'chrony',
    files: '/etc/chrony/chrony.conf',
    vars: { servers: [network.mirror] },
    bad: { extra: 'refclock PHC /dev/missing' },
    better: { servers: [network.mirror, '127.0.0.1'] },
    loaded: `chronyc -n sources | awk '{ print $2 }'`,
  },
  haproxy: {
    unit: 'haproxy',
    files: '/etc/haproxy/haproxy.cfg',
    vars: { backends, maxConnections: 500 },
    // With an address, only haproxy finds that sshd has the port.
    bad: { address: '127.0.0.1', port: 22 },
    better: moreBackends,
    loaded: checkedBackends(8404),
  },
  'local-haproxy': {
    unit: 'konverge-haproxy',
    files: '/etc/haproxy/konverge.cfg',
    vars: { backends, maxConnections: 500, address: '127.0.0.1', livenessPort: 8405 },
    bad: { port: 22 },
    better: moreBackends,
    loaded: checkedBackends(8405),
  },
  keepalived: {
    unit: 'keepalived',
    files: '/etc/keepalived/keepalived.conf /etc/keepalived/check-haproxy.sh',
    vars: {
      vip: '10.77.0.243',
      virtualRouterId: 143,
      members: hosts.map((name, i) => ({ name, address: containerHosts[name].address, priority: 100 - i })),
    },
    bad: { authPass: 'broken', livenessUrl: 'http://127.0.0.1:8405/alive' },
    better: { weight: -70 },
    loaded: `rm -f /tmp/keepalived.data && systemctl kill --kill-who=main -s USR1 keepalived && sleep 0.3 && grep -i -e weight -e 'Authentication type' /tmp/keepalived.data`,
    guard: `ExecReload=/bin/sh -c '! grep -q broken /etc/keepalived/keepalived.conf'`,
  },
};

const installKubelet = `echo 'deb [trusted=yes] ${mirror.url}/kubernetes/core:/stable:/v${kubernetes.default.replace(/\.\d+$/, '')}/deb/ /' >/etc/apt/sources.list.d/kubernetes.list
${installCommand('kubelet', 'curl')} || exit
mkdir -p /var/lib/kubelet /etc/systemd/system/kubelet.service.d && cd /var/lib/kubelet || exit
echo "KUBELET_KUBEADM_ARGS=\\"--hostname-override=$(hostname)\\"" >kubeadm-flags.env
cat >config.yaml <<END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
address: 127.0.0.1
authentication: { anonymous: { enabled: true }, webhook: { enabled: false } }
authorization: { mode: AlwaysAllow }
cgroupDriver: systemd
failCgroupV1: false
failSwapOn: false
END
cat >/etc/systemd/system/kubelet.service.d/standalone.conf <<'END'
[Service]
EnvironmentFile=/var/lib/kubelet/kubeadm-flags.env
ExecStart=
ExecStart=/usr/bin/kubelet --config=/var/lib/kubelet/config.yaml $KUBELET_KUBEADM_ARGS
END
systemctl daemon-reload && systemctl stop kubelet`;

/** After a call for which the script /run/hold succeeds, it waits until that is removed, and kills its caller's process group. */
const systemctlWrapper = `#!/bin/sh
/usr/bin/systemctl "$@"
code=$?
if [ -e /run/hold ] && sh /run/hold "$@"; then
  touch /run/held
  while [ -e /run/hold ]; do sleep 0.1; done
  rm /run/held
  kill -KILL 0
fi
exit $code
`;

function argsFor(role: RoleWithRollback, vars: object = {}): readonly string[] {
  vi.stubEnv('KONVERGE_TEST_STEP', JSON.stringify([role, { ...cases[role].vars, ...vars }]));
  return playbookArgs(playbookFile, plainInventory(hosts));
}

const run = (role: RoleWithRollback, vars?: object) => runNode(argsFor(role, vars));
const converge = (role: RoleWithRollback, vars?: object) => changed(expectSuccess(role, run(role, vars)));
const onHosts = (command: string, input?: string) => hosts.map((host) => ssh(host, command, input));
const listCopies = () =>
  onHosts('ls -A /var/lib/konverge/rollback /etc/kubernetes/files 2>/dev/null | grep -v : || :').filter(Boolean);

/** Kills the controller and its script on the host, with the bad vars, once the condition holds after a call of systemctl. */
async function killWhen(condition: string, role: RoleWithRollback, checkout = '.'): Promise<void> {
  onHosts('cat >/run/hold', condition);
  const child = spawn(process.execPath, argsFor(role, cases[role].bad), { cwd: checkout, env: env(), stdio: 'ignore' });
  const closed = once(child, 'close');
  try {
    await expect
      .poll(() => onHosts('ls /run'), { timeout: 120_000, interval: 1000 })
      .toContainEqual(expect.stringMatching(/^held$/m));
  } finally {
    child.kill('SIGKILL');
    await closed;
    onHosts('rm /run/hold; while [ -e /run/held ]; do sleep 0.1; done');
  }
}

async function checkOut(commit: string): Promise<string> {
  const folder = await tempDir();
  execFileSync('sh', ['-c', 'git archive "$1" | tar -x -C "$2"', 'sh', commit, folder]);
  symlinkSync(resolve('node_modules'), join(folder, 'node_modules'));
  cpSync(playbookFile, join(folder, playbookFile));
  return folder;
}

beforeAll(() => {
  lab('reset', ...hosts);
  onHosts(installKubelet);
  onHosts('cat >/usr/local/bin/systemctl && chmod +x /usr/local/bin/systemctl', systemctlWrapper);
});

function expectNoCopies(): void {
  expect(listCopies()).toEqual([]);
}

afterEach(expectNoCopies);

describe.each(rolesWithRollback)('%s', (role) => {
  const { unit, files, bad, better, loaded, guard } = cases[role];
  const observe = () => onHosts(`systemctl is-active ${unit} && sha256sum ${files} && ${loaded}`);
  const expectState = (state: readonly string[]) =>
    expect.poll(observe, { timeout: 30_000, interval: 500 }).toEqual(state);
  let before: readonly string[] = [];

  beforeAll(() => {
    const dropIns = `/etc/systemd/system/${unit}.service.d`;
    converge(role);
    if (guard !== undefined)
      onHosts(
        `mkdir -p ${dropIns} && cat >${dropIns}/guard.conf && systemctl daemon-reload && systemctl restart ${unit}`,
        `[Service]\n${guard}\n`,
      );
    before = observe();
  });

  test('the first host runs its previous settings again, and the second is untouched', async () => {
    const readTraces = () => onHosts(`stat -c %z ${files}; systemctl show -p InvocationID,ExecReload ${unit}`);
    const traces = readTraces();

    const result = run(role, bad);
    const [first, second] = result.failures;
    expect(result.failures.map(({ error }) => error.message)).toEqual([
      expect.stringMatching(new RegExp(`; rolled back .*service ${unit}.service$`)),
      `not changed, because a change failed on ${first?.host}`,
    ]);
    expect(changed(result).filter((change) => !change.startsWith(`${first?.host} `))).toEqual([]);
    const now = readTraces();
    expect(hosts.filter((_, i) => now[i] === traces[i])).toEqual([second?.host]);
    await expectState(before);
    expect(converge(role)).toEqual([]);
  });

  test('after a run that is killed during the rollback, the previous vars succeed', async () => {
    await killWhen('[ "$1" = daemon-reload ] && [ -e /var/lib/konverge/rollback/group-*/restored ]', role);
    expect(listCopies()).toHaveLength(1);
    converge(role);
    await expectState(before);
    expect(converge(role)).toEqual([]);
  });

  const hadOwnRollback = ['containerd', 'kubelet-config'].filter((name) => name === role);
  test.each(hadOwnRollback)(
    'after a killed run of 0.19.0, bad vars return %s to the settings from before it',
    async () => {
      const checkout = await checkOut('371570b9');
      await killWhen('[ "$1" = restart ]', role, checkout);
      expect(listCopies()).not.toEqual([]);

      expect(run(role, bad).failures).toHaveLength(2);
      await expectState(before);
      expect(converge(role)).toEqual([]);
    },
  );

  test('other good vars reach both hosts', async () => {
    const readLoaded = () => onHosts(loaded);
    const previous = readLoaded();
    converge(role, better);
    await expect.poll(() => readLoaded().filter((text) => previous.includes(text)), { timeout: 10_000 }).toEqual([]);
  });
});
