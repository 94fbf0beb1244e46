import { utimes } from 'node:fs/promises';
import { describe, expect, test } from 'vitest';
import { waitForApiServer, waitForEtcdMember } from '../../../kube/api/waits.ts';
import { hostObservationProbe } from '../../../kube/diagnosis/observe-host.ts';
import { type Resource, type Script, sh, type Writer } from '../../../lib/index.ts';
import { host } from '../../../lib/testing/hosts.ts';
import { localWriter, noPriorChanges, shells } from '../../support/resource-harness.ts';
import { createFileTree, rebaseScript, stubCommands } from '../../support/stub-commands.ts';

type Texts = Readonly<Record<string, string>>;

const api = { address: '127.0.0.1', port: 1 };
const apiWait = waitForApiServer('cp', api);
const podFiles = (pod: string, ...log: readonly string[]): Texts => ({
  [`etc/kubernetes/manifests/${pod}.yaml`]: '',
  [`var/log/pods/kube-system_${pod}-cp_1/${pod}/0.log`]: log.map((line) => `time stderr F ${line}\n`).join(''),
});
const systemctl = (failed = 'none') =>
  `case $* in *${failed}.service) echo failed ;; *etcd.service) echo inactive; exit 1 ;; *) echo active ;; esac`;

describe.each(shells)('%s', (shell) => {
  /** systemctl, journalctl, pgrep, curl and kubectl are stubs. Units work, and no static pod runs. */
  async function createHost(files: Texts, commands: Texts = {}, logTime = new Date(Date.now() + 60_000)) {
    const root = await createFileTree(files);
    for (const path of Object.keys(files)) if (path.endsWith('.log')) await utimes(`${root}/${path}`, logTime, logTime);
    const defaults = { pgrep: 'exit 1', curl: 'printf "ok 200"', kubectl: 'echo ok', journalctl: ':' };
    const local = localWriter(shell, {
      path: [await stubCommands({ ...defaults, systemctl: systemctl(), ...commands })],
    });
    const rebase = (script: Script) => rebaseScript(root, script).text.replaceAll('/var/log', `${root}/var/log`);
    const run: Writer['run'] = (script, options) =>
      local.run({ ...script, text: `export ROOT=${root}\n${rebase(script)}` }, options);
    return { ...local, run };
  }

  /** The wait itself is a stub that times out at once. From then on, the host is `later`. */
  async function timeOut(wait: Resource<unknown>, first: Writer, later = first) {
    const limits: number[] = [];
    const run: Writer['run'] = (script, options) => {
      const limit = /^konverge_wait \$\(\((\d+)00 /m.exec(script.text)?.[1];
      if (limit === undefined) return (limits.length === 0 ? first : later).run(script, options);
      limits.push(Number(limit));
      return first.run(sh`echo last output >&2; exit 64`, options);
    };
    const error = await wait.apply({ ...first, run }, { satisfied: false }, noPriorChanges).catch((thrown) => thrown);
    expect(error).toMatchObject({ code: 'TimedOut' });
    return { limits, said: error.details.said, fix: error.details.fix };
  }

  const unknownFlag = podFiles('kube-apiserver', 'Error: unknown flag: --a');

  test("a damaged database ends the wait early, with etcd's fatal line and not its stack trace", async () => {
    const fatal = '{"level":"panic","msg":"failed to open database","error":"invalid database","stacktrace":"a\\nb"}';
    const etcd = podFiles('etcd', fatal, 'panic: failed to open database', ...Array(40).fill('\tmain.go:1'));
    expect(await timeOut(apiWait, await createHost({ ...etcd, ...podFiles('kube-apiserver', 'F0101 x') }))).toEqual({
      limits: [20],
      said: "etcd's data is damaged or missing: failed to open database: invalid database\nlast output",
      fix: expect.stringMatching(/^run `npx konverge status`[^;]*$/),
    });
  });

  test.each([
    ['waits for another program', podFiles('kube-apiserver', 'F0101 a] context deadline exceeded'), undefined],
    ['was stopped by a reboot', podFiles('kube-apiserver', 'E0101 a] a request failed'), undefined],
    ['has new files since its crash', unknownFlag, new Date(0)],
  ])('a pod that %s gets the whole time', async (_, files, logTime) => {
    const result = await timeOut(apiWait, await createHost(files, {}, logTime));
    expect(result).toMatchObject({ limits: [180], said: expect.stringMatching(/^kube-apiserver has exited: \S/) });
  });

  test('a pod that starts after all gets the whole time, and its failed check is quoted', async () => {
    const kubectl = String.raw`printf %s 'an error ("[+]ping ok\n[-]etcd failed: reason withheld\n")'; exit 1`;
    const running = await createHost(unknownFlag, { pgrep: 'echo 1', kubectl });
    expect(await timeOut(apiWait, await createHost(unknownFlag), running)).toMatchObject({
      limits: [20, 180],
      said: 'kube-apiserver is not healthy: [-]etcd failed\nlast output',
    });
  });

  test('an API server that restarts right after it became ready is waited for again', async () => {
    const node = await createHost(
      { calls: '' },
      { kubectl: 'echo >>"$ROOT/calls"; [ "$(wc -l <"$ROOT/calls")" -ne 2 ]' },
    );
    // Only the waits reach the host, so that the diagnosis makes no call.
    const run: Writer['run'] = (script, options) =>
      node.run(/^konverge_wait /m.test(script.text) ? script : sh`:`, options);
    await apiWait.apply({ ...node, run }, { satisfied: false }, noPriorChanges);
    expect(apiWait.probe.parse((await node.run(apiWait.probe.script)).stdout)).toMatchObject({ satisfied: true });
  });

  test("a pod without a container has the kubelet's error", async () => {
    const journalctl = `echo 'E0101 a] no such image pod="kube-system/kube-apiserver-cp"'; echo 'E0101 a] other'`;
    const node = await createHost({ 'etc/kubernetes/manifests/kube-apiserver.yaml': '' }, { journalctl });
    expect((await timeOut(apiWait, node)).said).toMatch(/^kube-apiserver has no container: no such image/);
  });

  test('a manifest that the kubelet rejects comes before the log of the last container', async () => {
    const node = await createHost(unknownFlag, {
      journalctl: `echo 'E0101 a] err="'"$ROOT"'/etc/kubernetes/manifests/kube-apiserver.yaml: line 15"'`,
    });
    expect((await timeOut(apiWait, node)).said).toMatch(/^kube-apiserver has no container: .*line 15/);
  });

  test('a member without a leader has the error about its peer, and not its slow requests', async () => {
    const warn = (msg: string, error?: string) => JSON.stringify({ level: 'warn', msg, error });
    const log = [
      warn('prober', 'dial tcp peer:2380: i/o timeout'),
      warn('other'),
      ...Array(50).fill(warn('request stats')),
    ];
    const member = await createHost(podFiles('etcd', ...log), { pgrep: 'echo 1', curl: 'printf "NO LEADER 503"' });
    const { said } = await timeOut(waitForEtcdMember(host('cp', '127.0.0.1'), sh``, 'log'), member);
    expect(said).toBe('etcd is not healthy: NO LEADER; prober: dial tcp peer:2380: i/o timeout\nlast output');
  });

  test('an external etcd has the log of its unit', async () => {
    const member = await createHost({}, { systemctl: systemctl('etcd'), journalctl: 'echo disk full' });
    const { said } = await timeOut(waitForEtcdMember(host('cp', '127.0.0.1'), sh``, 'log'), member);
    expect(said).toBe('etcd has exited: disk full\nlast output');
  });

  test('an empty certificate of the kubelet leads to renew', async () => {
    const node = await createHost(unknownFlag, { systemctl: systemctl('kubelet') });
    await node.run(
      sh`echo client-certificate: /var/lib/kubelet/pki/kubelet-client-current.pem >/etc/kubernetes/kubelet.conf`,
    );
    expect(await timeOut(apiWait, node)).toMatchObject({ limits: [20], fix: 'npx konverge renew' });
  });

  test('a healthy host has no fault, and none of its logs is read', async () => {
    const probe = hostObservationProbe({ programs: ['containerd', 'kubelet', 'kube-apiserver'], api });
    const node = await createHost(
      { ...unknownFlag, 'var/lib/kubelet/a': '' },
      { pgrep: 'echo 1', journalctl: 'echo E0101 a' },
    );
    const { stdout } = await node.run(probe.script);
    expect(stdout.toString()).not.toMatch(/^log /m);
    expect(probe.parse(stdout)).toMatchObject({
      faults: [],
      disks: [{ user: 'kubelet', mount: expect.stringMatching(/^\//) }],
    });
  });
});
