import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { describe, expect, onTestFinished, test } from 'vitest';
import { fakeHosts } from '../../../entries/testing.ts';
import { returnToService, takeOutOfService } from '../../../kube/control-plane/out-of-service.ts';
import { checkBackends } from '../../../kube/endpoint/local-haproxy.ts';
import { type Context, sh, tasks } from '../../../lib/index.ts';
import {
  checkEndpointReachable,
  failureProbe,
  listenerStarted,
  listenerStopped,
  reachesListener,
} from '../../../roles/kubeadm-init/endpoint-check.ts';
import { clusterSettings } from '../../support/cluster-settings.ts';
import { apiServer, freePort, selfSigned, until } from '../../support/haproxy.ts';
import { inventory } from '../../support/kubernetes-hosts.ts';
import { localWriter, noPriorChanges, runOn, tempDir } from '../../support/resource-harness.ts';
import { sandbox } from '../../support/sandbox.ts';

type Answers = Readonly<Record<string, string | undefined>>;

/** Runs `work` on mn01. Every probe of a host gets the same answer; undefined makes the host unreachable. */
function run(work: (context: Context) => Promise<void>, answers: Answers = {}, check = false) {
  const hosts = fakeHosts({ hosts: inventory, state: {}, answer: (host) => answers[host] ?? '' });
  const scripted = fakeHosts({ hosts: inventory, answer: (host) => (host in answers ? answers[host] : '') });
  const isScripted = Object.values(answers).includes(undefined);
  const used = isScripted ? scripted : hosts;
  return { hosts: used, result: used.run(tasks('test', work), 'mn01', { check }) };
}

describe('before kubeadm init', () => {
  const check = (settings: Parameters<typeof clusterSettings>[0]) => (context: Context) =>
    checkEndpointReachable(context, clusterSettings(settings));
  const external = { endpointMode: 'external', vip: '' } as const;

  test('a virtual IP that some nodes cannot reach is refused', async () => {
    const { result } = run(check({}), { mn02: undefined, mn03: 'failed No route to host', wn01: 'failed timed out' });
    await expect(result).rejects.toMatchObject({
      code: 'Refused',
      message: expect.stringMatching(/^mn03, wn01 cannot reach/),
    });
  });

  test.each([
    [{ endpointMode: 'node-local', vip: '' } as const, false],
    [{}, true],
  ])('nothing is tested with %j and check %s', async (settings, dryRun) => {
    expect((await run(check(settings), { wn01: 'failed timed out' }, dryRun).result).said()).toEqual([]);
  });

  test('the test listener is stopped although a node cannot reach the load balancer', async () => {
    const { hosts, result } = run(check(external), { wn01: 'failed curl: (6) Could not resolve host' });
    await expect(result).rejects.toMatchObject({
      code: 'Refused',
      details: { said: expect.stringContaining('resolve') },
    });
    expect(hosts.said().at(-1)).toBe('mn01: command stop the test listener');
  });

  test('the real listener is recognized through a TCP proxy, and ends with its owner', async () => {
    const host = await sandbox({ folders: ['/run'] });
    await host.put('/etc/hosts', '# BEGIN cluster (konverge)\n');
    const failure = async (port: number): Promise<string> => {
      const probe = failureProbe(reachesListener(`127.0.0.1:${port}`), 1);
      return probe.parse((await runOn('dash', probe.script, host.environment)).stdout);
    };
    const [port, front] = [await freePort(), await freePort()];
    const proxy = createServer((client) => {
      const server = connect(port, '127.0.0.1').on('error', () => client.destroy());
      client
        .on('error', () => server.destroy())
        .pipe(server)
        .pipe(client);
    });
    await once(proxy.listen(front, '127.0.0.1'), 'listening');
    const owner = spawn('sleep', ['60']);
    onTestFinished(() => {
      owner.kill();
      proxy.close();
    });
    const writer = localWriter('dash', host.environment);
    const start = () => listenerStarted(port, sh`${owner.pid ?? 0}`).apply(writer, undefined, noPriorChanges);
    const healthCheck = async (): Promise<string> =>
      (await runOn('dash', sh`curl -fsk --noproxy '*' ${`https://127.0.0.1:${port}/readyz`}`)).stdout.toString();

    await start();
    await until(async () => (await healthCheck()) === 'ok');
    expect(await failure(front)).toBe('');
    const other = await apiServer('other', await selfSigned(await tempDir()));
    expect(await failure(other.backend.port)).toContain('another certificate');
    await listenerStopped.apply(writer, undefined, noPriorChanges);
    expect(await failure(front)).toMatch(/^curl: /);

    await start();
    await until(async () => (await healthCheck()) === 'ok');
    owner.kill();
    await until(async () => (await healthCheck()) === '');
  });
});

test.each([
  ['virtual-ip', ['mn01', 'mn03']],
  ['node-local', ['mn01', 'mn03', 'wn01']],
  ['external', []],
] as const)('in %s mode, an API server is drained on %j', async (endpointMode, expected) => {
  const vars = { controlPlaneGroup: 'controlPlane', apiPort: 6443, endpointMode };
  const { result } = run(
    async (context) => {
      await takeOutOfService(context, vars);
      await returnToService(context, vars);
    },
    { mn02: undefined },
  );
  const { appliedChanges } = await result;
  for (const verb of ['drain', 'enable']) {
    const changes = appliedChanges.filter(({ name }) => name === `command ${verb} haproxy backend mn01`);
    expect(changes.map(({ host }) => host).toSorted()).toEqual(expected);
  }
});

describe('the backends of nodes that a run has left out', () => {
  const check = (context: Context) => checkBackends(context, 'controlPlane');

  test.each<[Answers, number]>([
    [{ mn01: 'mn01\nmn02\nmn03\nmn01\n', mn02: undefined }, 0],
    [{ wn01: 'mn01\n' }, 1],
    [{ wn01: 'mn01\nmn02\nmn03\nold\n' }, 1],
  ])('%j gives %i notes', async (answers, count) => {
    expect((await run(check, answers).result).notes).toHaveLength(count);
  });

  test('a node that would lose the API is refused, except in a dry run', async () => {
    await expect(run(check, { wn01: 'old\n' }).result).rejects.toMatchObject({ code: 'Refused' });
    expect((await run(check, { wn01: 'old\n' }, true).result).notes).toEqual([]);
  });
});
