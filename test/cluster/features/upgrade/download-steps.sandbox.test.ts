import { hash } from 'node:crypto';
import { assert, describe, expect, test } from 'vitest';
import { checkDownloads, stageDownloads, unusedDownloadsStep } from '../../../../entries/cluster.ts';
import { helmRelease } from '../../../../kube/helm/helm-release.ts';
import { runcPath } from '../../../../kube/paths.ts';
import { type Artifact, type Step, sh, tasks } from '../../../../lib/index.ts';
import { containerd } from '../../../../roles/containerd/index.ts';
import { crictl } from '../../../../roles/crictl/index.ts';
import { runc } from '../../../../roles/runc/index.ts';
import { serve } from '../../../support/file-server.ts';
import { baseVars, loadFixture } from '../../../support/inventory.ts';
import { serveArtifact, serveRelease, shellStub } from '../../../support/release-archive.ts';
import { runOn } from '../../../support/resource-harness.ts';
import { createRoleMachine, runRole } from '../../../support/role-machine.ts';

// The releases contain stubs.

const working = shellStub('echo 1.0.0');
const broken = shellStub('echo "version GLIBC_2.99 not found" >&2; exit 1');

async function createNode(vars = '') {
  const box = await createRoleMachine();
  const [target] = (await loadFixture({ files: { 'all.yaml': `${baseVars}${vars}` } })).hosts;
  const noexec = 'mount --bind /var/cache /var/cache && mount -o remount,bind,noexec /var/cache && exec "$@"';
  const environment = { ...box.environment, wrap: [...(box.environment.wrap ?? []), 'sh', '-c', noexec, 'sh'] };
  const leftovers = sh`find /var/cache/konverge -type f; find /usr/local/bin /usr/local/sbin -name '.*konverge*'`;
  return {
    box,
    run: (step: Step, check = false) => runRole({ environment }, step, check, target),
    listLeftovers: async () => (await runOn('dash', leftovers, environment)).stdout.toString(),
  };
}

function movedTo(url: string, { amd64 }: Artifact): Artifact {
  assert(amd64);
  return { amd64: { ...amd64, urls: [url] } };
}

describe.each([
  { name: 'runc', role: runc, path: runcPath, publish: (text: string) => serveArtifact(Buffer.from(text)) },
  {
    name: 'crictl',
    role: crictl,
    path: '/usr/local/bin/crictl',
    publish: (text: string) => serveRelease({ crictl: text }),
  },
])('$name', ({ name, role, path, publish }) => {
  const from = (source: Artifact): Step => role({ source, takeOver: true });

  test('needs no source once it is staged', async () => {
    const { box, run, listLeftovers } = await createNode();
    const source = await publish(working);
    await run(stageDownloads([from(source)]), true);
    expect(await listLeftovers()).toBe('');
    expect((await run(stageDownloads([from(source)]))).changed).toEqual([]);
    expect(await box.get(path)).not.toBe(working);

    const empty = await serve({});
    const step = from(movedTo(`${empty.url}/file`, source));
    const ahead = [checkDownloads([step]), stageDownloads([step])];
    for (const each of [...ahead, step, ...ahead]) await run(each);
    expect(await box.get(path)).toBe(working);
    expect(empty.requests).toEqual([]);
    expect(await listLeftovers()).toBe('');
  });

  test('is neither staged nor installed if it cannot start', async () => {
    const { box, run, listLeftovers } = await createNode();
    await run(from(await publish(working)));
    const step = from(await publish(broken));
    for (const each of [stageDownloads([step]), step]) {
      await expect(run(each)).rejects.toMatchObject({
        message: expect.stringContaining(`the new ${name} cannot start`),
        details: { said: expect.stringContaining('GLIBC_2.99') },
      });
    }
    expect(await box.get(path)).toBe(working);
    expect(await listLeftovers()).toBe('');
  });
});

test('a staged file that no step has used is removed', async () => {
  const { run, listLeftovers } = await createNode();
  await run(stageDownloads([runc({ source: await serveArtifact(Buffer.from(working)) })]));
  expect(await listLeftovers()).toContain(hash('sha256', working));
  await run(unusedDownloadsStep);
  expect(await listLeftovers()).toBe('');
});

test('a chart is staged once', async () => {
  const { run, listLeftovers } = await createNode();
  const { url, requests } = await serve({ '/shop.tgz': { body: Buffer.from('chart') } });
  const chart = { url: `${url}/shop.tgz`, sha256: hash('sha256', 'chart') };
  const release = helmRelease('shop', { kubeconfig: '/etc/absent.conf', namespace: 'shop', chart });
  const stage = stageDownloads([tasks('shop', ({ ensure }) => ensure(release))]);
  await run(stage);
  await run(stage);
  expect(await listLeftovers()).toContain(chart.sha256);
  expect(requests).toHaveLength(1);
});

describe('checkDownloads', () => {
  async function checkOf(...paths: string[]): Promise<Step> {
    const { url } = await serve({
      '/ok': {},
      '/503': { status: 503 },
      '/429': { status: 429 },
      '/403': { status: 403 },
    });
    const urls = paths.map((path) => `${url.replace('//', '//user:hunter22@')}/${path}`);
    const source = { amd64: { urls, sha256: 'a'.repeat(64) } };
    return checkDownloads([runc({ source }), crictl({ source })]);
  }

  test('refuses only if every source lacks the file, and names all such files', async () => {
    const { run } = await createNode();
    await expect(run(await checkOf('absent'), true)).rejects.toMatchObject({
      details: { said: expect.stringMatching(/runc: http:\/\/127[\d.:]+\/absent returns 404.*crictl: /s) },
    });
    expect((await run(await checkOf('absent', 'ok'))).notes).toEqual([]);
    for (const status of ['503', '429', '403'])
      expect((await run(await checkOf('absent', status))).notes).toEqual([
        expect.stringContaining(`returns ${status}`),
      ]);
  });

  test.each([
    ['preflight: { ignore: [downloads] }', 'ignored: cannot download runc'],
    ['proxy: { http: "http://127.0.0.1:3128" }', 'cannot be checked yet'],
  ])('gives a note for a new host with %s', async (vars, note) => {
    const { run } = await createNode(vars);
    expect((await run(await checkOf('absent'))).notes[0]).toContain(note);
  });
});

test('a containerd that fails shows its error, and does not block a reinstall', async () => {
  const { box, run } = await createNode();
  const path = '/usr/local/bin/containerd';
  const release = async (script: string): Promise<Step> => {
    const source = await serveRelease({
      'bin/containerd': shellStub(`${script}\ncat /etc/containerd/config.toml 2>/dev/null; :`),
      'bin/containerd-shim-runc-v2': working,
      'bin/ctr': shellStub('echo "io.containerd.grpc.v1 cri linux/amd64 ok"'),
    });
    return containerd({ version: '1.7.27', source, sandboxImage: 'pause.example/pause:3.9', takeOver: true });
  };
  const good = await release('');
  await run(good);
  await expect(run(await release('[ "$1" != config ] || { echo panic >&2; exit 2; }'))).rejects.toMatchObject({
    details: { said: 'panic' },
  });
  expect((await run(good)).changed).toContain('archive containerd');
  await box.put(path, broken, 0o755);
  expect((await run(good)).changed).toContain('archive containerd');
});
