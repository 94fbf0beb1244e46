/* evidence
needs: own hosts
keepsDefaultCluster: true
covers: [kube/helm, roles/helm]
proves:
  Helm releases: cluster with stubs
*/

import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { promisify } from 'node:util';
import { beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { z } from 'zod';
import { startCluster } from '../e2e/cluster.ts';
import { env, failure, labInventory, playbookArgs, resourceEvent } from '../e2e/site.ts';
import { sshArguments } from '../lab/identity.ts';
import { busyboxImage, mirror } from '../lab/layout.ts';
import { freePorts } from '../support/api-server.ts';
import { serve } from '../support/file-server.ts';
import { repositoryIndex, sampleArchive, sha256, startRegistry } from '../support/helm.ts';

/** A chart with real pods on a one-machine cluster. Its repository and registry run here, behind an SSH tunnel. */

const host = 'xn01';
const running = { image: busyboxImage, command: ['sleep', '86400'], storage: false };
const onHost = async (command: string): Promise<string> =>
  (await promisify(execFile)('ssh', [...sshArguments(host), command])).stdout.trim();

beforeAll(() => startCluster({ controlPlane: [host] }));

/** Serves the sample chart until the test finishes. */
async function serveChart(): Promise<{ readonly http: object; readonly oci: object; readonly port: number }> {
  const archive = await sampleArchive();
  const { url } = await serve({
    '/index.yaml': { body: repositoryIndex(archive) },
    '/sample-1.0.0.tgz': { body: archive },
  });
  const registry = await startRegistry();
  const [httpPort, port = 0] = await freePorts(2);
  const forwards = ['-R', `${httpPort}:${new URL(url).host}`, '-R', `${port}:${registry}`];
  const tunnel = spawn('ssh', ['-N', ...forwards, ...sshArguments(host)], { stdio: 'ignore' });
  onTestFinished(() => void tunnel.kill());
  await vi.waitFor(() => onHost(`curl -fs 127.0.0.1:${httpPort}/sample-1.0.0.tgz -o /root/sample.tgz`), 60_000);
  const chart = { name: 'sample', version: '1.0.0', sha256: sha256(archive), plainHttp: true };
  return {
    http: { ...chart, repository: `http://127.0.0.1:${httpPort}` },
    oci: { ...chart, repository: `oci://127.0.0.1:${port}/charts` },
    port,
  };
}

function releaseOn(version: string, name: string, chart: object) {
  const start = (options: object, flags: readonly string[] = []) =>
    spawn(
      process.execPath,
      playbookArgs('test/faults/helm-playbook.ts', [
        ...labInventory('shape'),
        '-e',
        `versions.helm=${version}`,
        ...flags,
      ]),
      {
        env: { ...env(), KONVERGE_TEST_RELEASE: JSON.stringify({ name, chart, values: running, ...options }) },
        stdio: ['ignore', 'pipe', 'inherit'],
      },
    );
  async function attempt(options: object = {}, ...flags: readonly string[]) {
    const output = await text(start(options, flags).stdout);
    expect(output).toContain('"run-end"');
    expect(output).not.toContain('lab-token');
    const events = output.split('\n').flatMap((line): unknown => (line.startsWith('{') ? JSON.parse(line) : []));
    const resources = events.flatMap((event) => resourceEvent.safeParse(event).data ?? []);
    return {
      changes: resources.filter(({ role }) => role === 'release').flatMap(({ changes }) => changes),
      errors: events.flatMap((event) => failure.safeParse(event).data?.error ?? []),
    };
  }
  const helmJson = async (command: string) =>
    z.array(z.object({ status: z.string() })).parse(JSON.parse(await onHost(`helm -n ${name} ${command} -o json`)));
  return {
    attempt,
    async ensure(options: object = {}, ...flags: readonly string[]) {
      const { changes, errors } = await attempt(options, ...flags);
      expect(errors).toEqual([]);
      return changes;
    },
    /** Kills konverge and its helm once a revision has this status. */
    async killAt(status: string, options: object) {
      const child = start(options);
      child.stdout.resume();
      const query = `kubectl -n ${name} get secrets -l status=${status} -o name`;
      const pid = await onHost(
        `for i in $(seq 600); do [ -z "$(${query})" ] || exec pgrep -f '^helm .*--namespace ${name} '; sleep 0.5; done; exit 1`,
      );
      await onHost(`kill -STOP ${pid}`);
      child.kill('SIGKILL');
      await Promise.all([once(child, 'close'), onHost(`kill -KILL ${pid}`)]);
    },
    history: async () => (await helmJson(`history ${name}`)).map(({ status }) => status),
    list: async () => (await helmJson('list --deployed --failed --pending --uninstalling')).map(({ status }) => status),
    kubectl: (args: string) => onHost(`kubectl -n ${name} ${args}`),
  };
}

describe.each([
  ['3.19.0', 'http', 'oci'],
  ['4.2.0', 'oci', 'http'],
] as const)('helm %s', (version, first, second) => {
  const name = `sample${version[0]}`;

  it(`manages a chart from ${first}, and from ${second} after its removal`, async () => {
    const charts = await serveChart();
    const release = releaseOn(version, name, charts[first]);
    await release.ensure({ isAbsent: true });
    await onHost(`helm push /root/sample.tgz oci://127.0.0.1:${charts.port}/charts --plain-http`);
    expect(await release.ensure()).toContainEqual({ path: `create Deployment ${name}` });
    expect(await release.ensure()).toEqual([]);
    expect([await release.list(), await release.history()]).toEqual([['deployed'], ['deployed']]);

    const changed = { values: { ...running, greeting: 'hi' } };
    const predicted = await release.ensure(changed, '--check', '--diff');
    expect(predicted).toContainEqual({ path: `ConfigMap ${name} data.greeting`, from: 'hello', to: 'hi' });
    expect(await release.ensure(changed)).toEqual(predicted);

    await release.kubectl(`scale deployment ${name} --replicas 0 && kubectl -n ${name} delete configmap ${name}`);
    expect(await release.ensure(changed)).toHaveLength(2);
    expect(await release.kubectl(`get deployment ${name} -o jsonpath={.status.readyReplicas}`)).toBe('1');
    expect(await release.history()).toEqual(['superseded', 'deployed']);

    const { errors } = await release.attempt({
      values: { ...running, image: `${mirror.registry}/missing:1` },
      timeout: 25,
    });
    expect(errors[0]?.message).toMatch(/rolled back to revision 2: pod .*(ErrImagePull|ImagePullBackOff)/);
    expect(await release.history()).toEqual(['superseded', 'superseded', 'failed', 'deployed']);
    expect(await release.ensure(changed)).toEqual([]);

    await release.ensure({ isAbsent: true });
    expect([await release.list(), await release.kubectl('get deployments,services -o name')]).toEqual([[], '']);
    await release.ensure({ chart: charts[second] });
    expect(await release.history()).toEqual(['deployed']);
    await release.ensure({ isAbsent: true });
    await onHost(`kubectl get crd widgets.sample.test && kubectl delete namespace ${name} --wait=false`);
  });

  it('recovers from a kill in each phase, and waits for a helm that runs', async () => {
    const release = releaseOn(version, `${name}-killed`, (await serveChart()).http);
    const values = { ...running, hook: 'post-install,post-upgrade,pre-rollback,pre-delete' };
    await release.killAt('pending-install', { values });
    expect(await release.ensure({ values })).toContainEqual({ path: 'recover from revision 1 (pending-install)' });

    const next = { values: { ...values, greeting: 'hi' } };
    await release.killAt('pending-upgrade', next);
    await release.ensure(next);
    expect(await release.history()).toEqual(['failed', 'superseded', 'failed', 'deployed']);

    await release.killAt('pending-rollback', { values: { ...values, replicas: -1 } });
    expect(await release.ensure(next)).toEqual([{ path: 'recover from revision 6 (pending-rollback)' }]);
    expect((await release.history()).slice(3)).toEqual(['superseded', 'failed', 'deployed']);

    const byHand = onHost(
      `helm -n ${name}-killed upgrade ${name}-killed /root/sample.tgz --reuse-values --set greeting=manual`,
    );
    await vi.waitFor(async () => expect(await release.list()).toEqual(['pending-upgrade']), 60_000);
    await Promise.all([byHand, release.ensure(next)]);
    expect((await release.history()).slice(6)).toEqual(['superseded', 'deployed']);

    await release.killAt('uninstalling', { isAbsent: true });
    expect(await release.list()).toEqual(['uninstalling']);
    await release.ensure({ isAbsent: true });
    expect(await release.list()).toEqual([]);
    await onHost(`kubectl delete namespace ${name}-killed --wait=false`);
  });
});
