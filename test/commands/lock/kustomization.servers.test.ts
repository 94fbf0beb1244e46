import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer, type RequestListener } from 'node:http';
import { dirname, join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { expect, it, onTestFinished, vi } from 'vitest';
import { resolveAddon } from '../../../cluster/features/addons/resolve.ts';
import type { AddonSettings } from '../../../cluster/features/addons/settings.ts';
import type { ClusterVars } from '../../../entries/cluster.ts';
import { storeKustomization } from '../../../kube/addons/kustomization.ts';
import { installClusterPrograms } from '../../support/api-server.ts';
import { serve } from '../../support/file-server.ts';
import { useShortSleep } from '../../support/flaky-server.ts';
import { baseVars, loadFixture } from '../../support/inventory.ts';
import { converge, tempDir } from '../../support/resource-harness.ts';
import { freePort } from '../bundle/registry.ts';
import { createProject, lookingUp, sha256 } from './project.ts';

const password = 'p@ss:w0rd';
const configMap = (name: string): string => `apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: ${name}\n`;

function writeFiles(folder: string, files: Readonly<Record<string, string>>): void {
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), text);
  }
}

/** Serves a repository that needs a login, with the smart protocol of gitprotocol-http(5). */
async function serveRepository() {
  const folder = await tempDir();
  const git = (args: readonly string[], input = Buffer.alloc(0)) =>
    execFileSync('git', ['-C', folder, '-c', 'user.name=test', '-c', 'user.email=test@example.test', ...args], {
      input,
    });
  const publish = (name: string): void => {
    writeFiles(folder, { 'base/kustomization.yaml': 'resources: [a.yaml]', 'base/a.yaml': configMap(name) });
    git(['add', '.']);
    git(['commit', '-m', name]);
  };
  git(['init', '-b', 'stable']);
  publish('from-git');
  const respond: RequestListener = (request, response) =>
    void buffer(request).then((body) => {
      const isRefs = request.url?.startsWith('/app.git/info/refs') === true;
      if (request.headers.authorization !== `Basic ${btoa(`deploy:${password}`)}`) return response.writeHead(401).end();
      response.setHeader('Content-Type', `application/x-git-upload-pack-${isRefs ? 'advertisement' : 'result'}`);
      if (isRefs) response.write('001e# service=git-upload-pack\n0000');
      return response.end(git(['upload-pack', '--stateless-rpc', ...(isRefs ? ['--advertise-refs'] : []), '.'], body));
    });
  const port = await freePort();
  const server = createServer(respond).listen(port, '127.0.0.1');
  onTestFinished(() => void server.close());
  const location = `127.0.0.1:${port}/app.git//base?ref=stable`;
  return { publish, name: `http://${location}`, url: `http://deploy:${encodeURIComponent(password)}@${location}` };
}

/** Locks an add-on. `render` then runs its resources on this machine, and returns their changes and the manifest. */
async function lockAddon(settings: AddonSettings, files: Readonly<Record<string, string>> = {}) {
  // Debian's kubectl is too old for these kustomizations.
  const { kubernetes } = await installClusterPrograms();
  vi.stubEnv('PATH', `${kubernetes}:${process.env['PATH']}`);
  const project = await createProject();
  writeFiles(project.folder, files);
  const resolveSource = (vars: ClusterVars) => resolveAddon('app', { settings }, vars, project.folder).source;
  const result = await project.lock([lookingUp(resolveSource)]);
  const cache = await tempDir();
  async function render() {
    const { hosts } = await loadFixture({ files: { 'all.yaml': baseVars, '/konverge.lock': project.text() ?? '' } });
    const [source] = hosts.map(({ vars }) => resolveSource(vars));
    if (source?.type !== 'kustomization') throw new Error('not a kustomization');
    const { resources, path } = storeKustomization(source.from, cache);
    const changes = [];
    for (const resource of resources)
      changes.push(...(await converge('dash', resource, { path: [kubernetes], env: { HOME: cache } })));
    return { changes, text: readFileSync(path, 'utf8') };
  }
  return { ...result, ...project, render };
}

it('a remote kustomization is pinned by its output, and a host refuses another output', async () => {
  const { url, name, publish } = await serveRepository();
  const { pins, render } = await lockAddon({ kustomization: url });
  expect(pins()).toEqual({ [name]: sha256(configMap('from-git')) });
  publish('replaced');
  const failure = await render().catch((error: unknown) => error);
  expect(failure).toMatchObject({ details: { said: expect.stringContaining('lock --update') } });
  expect(JSON.stringify(failure)).not.toMatch(/w0rd|Basic /);
  publish('from-git');
  expect((await render()).text).toBe(configMap('from-git'));
});

it('the URLs in a local kustomization are pinned, and a local edit needs neither lock nor upstream', async () => {
  const repository = await serveRepository();
  const { url, requests } = await serve({ '/b.yaml': { body: Buffer.from(configMap('from-url')) } });
  const { pins, render, folder } = await lockAddon(
    { kustomization: 'overlay' },
    {
      'overlay/kustomization.yaml': `namePrefix: one-\nresources: ['${repository.url}', 'in[ner]']`,
      'overlay/in[ner]/kustomization.yml': `resources: ['${url}/b.yaml']`,
    },
  );
  expect(Object.keys(pins()).toSorted()).toEqual([`${url}/b.yaml`, repository.name].toSorted());
  expect((await render()).text.match(/one-from-\w+/g)).toEqual(['one-from-git', 'one-from-url']);
  expect((await render()).changes).toEqual([]);
  const downloads = requests.length;
  repository.publish('replaced');
  writeFiles(folder, { 'overlay/kustomization.yaml': `namePrefix: two-\nresources: ['${repository.url}', 'in[ner]']` });
  expect((await render()).text.match(/two-from-\w+/g)).toEqual(['two-from-git', 'two-from-url']);
  expect(requests).toHaveLength(downloads);
});

it.each([
  ['components: [http://127.0.0.1:1/c]', 3],
  ['patches: [{ path: http://127.0.0.1:1/p.yaml }]', 3],
  ['resources: [http://127.0.0.1:1/app.git//base]', 1],
])('lock refuses %s', async (text, code) => {
  await useShortSleep();
  const result = await lockAddon({ kustomization: 'app' }, { 'app/kustomization.yaml': text });
  expect(result).toMatchObject({ code, stderr: expect.stringContaining('http://127.0.0.1:1/') });
});
