import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { expect, onTestFinished, test, vi } from 'vitest';
import { parse, stringify } from 'yaml';
import { z } from 'zod';
import { listArtifacts } from '../../../cluster/core/sources.ts';
import { clusterVars } from '../../../cluster/vars.ts';
import { releasesCommand } from '../../../commands/releases/command.ts';
import { listReleaseFiles } from '../../../commands/releases/files.ts';
import { releasesTable } from '../../../commands/releases/table.ts';
import { lockNetwork } from '../../../entries/cluster.ts';
import { nextMinor } from '../../../kube/releases/index.ts';
import { playbookCommand } from '../../../lib/cli/main.ts';
import { site } from '../../../playbooks/site.ts';
import { upgrade } from '../../../playbooks/upgrade.ts';
import { createProject, mirrorAt } from '../lock/project.ts';

const command = releasesCommand({ playbooks: [site], network: lockNetwork });
const defaults = clusterVars.parse({ versions: { kubernetes: '1.36.7' } });
const index = (version: string): string => `Package: kubeadm\nVersion: ${version}-1.1\n`;

/** A body or a status, by a part of the path. The first match wins. */
type Replies = Readonly<Record<string, string | Buffer | number>>;

const currentUrls = listArtifacts(defaults)
  .flatMap((key) => listReleaseFiles(key, defaults.versions[key], defaults))
  .flatMap(({ urls }) => urls);

const current: Replies = {
  '/v1.36/deb/Packages': index('1.36.7'),
  [`/calico/v${defaults.versions.calico}/`]: 'file',
  ...Object.fromEntries(currentUrls.map((url) => [new URL(url).pathname, 'file'])),
};

/** Creates a project whose mirror is a stub on loopback that requires a login, and has the defaults of 1.36. */
async function setUp(replies: Replies, vars = '') {
  vi.stubEnv('no_proxy', '*');
  const server = createServer(({ url = '', headers }, response) => {
    const [, found = 404] =
      [...Object.entries(replies), ...Object.entries(current)].find(([part]) => url.includes(part)) ?? [];
    const reply = headers.authorization === `Basic ${btoa('ci:hunter2-long')}` ? found : 401;
    if (typeof reply === 'number') response.writeHead(reply).end();
    else response.writeHead(headers.range === undefined ? 200 : 206).end(reply);
  }).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  const url = `http://ci:hunter2-long@127.0.0.1:${z.object({ port: z.number() }).parse(server.address()).port}`;
  const mirror = mirrorAt(url, `  rewrite: { 'https://get.helm.sh': '${url}/helm' }\n`);
  const project = await createProject(`versions: { kubernetes: '1.36.7' }\n${mirror}${vars}`);
  return { ...project, mirror, check: () => project.run(command, '--check') };
}

test('prints an edit that lock accepts, and after which nothing is newer', async () => {
  const project = await setUp({
    '/deb/Packages': index('1.36.10'),
    '/v1.4.6/runc': 'a',
    '/v1.4.9/runc': 'b',
    '/v1.4.10/runc.amd64': 'incomplete',
  });
  const { code, stdout } = await project.check();
  expect(code).toBe(5);
  expect(stdout).toContain('runc 1.4.5 -> 1.4.9');
  expect(stdout).not.toMatch(/helm|etcd|buildkit/);
  const edit: unknown = parse(/Set in group_vars\/all\.yaml:\n(.*?)\n\n/s.exec(stdout)?.[1] ?? '');
  expect(edit).toEqual({ versions: { kubernetes: '1.36.10', runc: '1.4.9' } });
  project.setVars(stringify(edit) + project.mirror);
  expect(await project.check()).toMatchObject({ code: 0 });
  expect([project.text(), project.connections()]).toEqual([undefined, 0]);
  await project.lock([site]);
  expect(Object.keys(project.pins())).toEqual(['runc-1.4.9/amd64', 'runc-1.4.9/arm64']);
});

test("reads a mirror with only rpm and amd64, a group's own version, and the Helm of an add-on", async () => {
  const replies = {
    '/deb/': 404,
    arm64: 404,
    'repomd.xml': '<location href="repodata/1a-primary.xml.gz"/>',
    '1a-primary.xml.gz': gzipSync('<package><name>kubeadm</name><version epoch="0" ver="1.36.8"/></package>'),
    '/v1.3.0/runc': 'a',
    '/v1.3.7/runc': 'b',
    'helm-v4.3.3-': 'c',
    '/v2.3.7/containerd': 'd',
    '/v2.3.9/containerd': 'e',
  };
  const project = await setUp(replies, 'addons: { metrics-server: {} }\n');
  writeFileSync(join(project.folder, 'group_vars/workers.yaml'), "versions: { runc: '1.3.0', containerd: '2.3.7' }\n");
  const { stdout, ...result } = await project.check();
  expect(result).toMatchObject({ code: 5 });
  expect(stdout).toContain('all.yaml:\nversions:\n  kubernetes: "1.36.8"\n\n');
  expect(stdout).toContain('workers.yaml:\nversions:\n  containerd: "2.3.9"\n  runc: "1.3.7"\n\n');
  expect(stdout).toContain('containerd 2.3.7 -> 2.3.9, with the security fixes of 2.3.9');
  expect(stdout).toMatch(/runc 1\.3\.0 -> 1\.3\.7.*lacks the security fixes of 1\.4\.5/);
  expect(stdout).toContain('helm 4.3.3 is the newest');
});

test('a source that gives no usable answer fails the check, even if another has a newer release', async () => {
  const project = await setUp({
    '/deb/Packages': index('1.36.1'),
    '/containerd/containerd/': 404,
    '/plugins/': '<!DOCTYPE html>',
    '/cri-tools/': 'the same for every path',
    '/calico/v3.32.6/': 403,
    '/v1.4.6/runc': 'a',
  });
  const { code, stdout, stderr } = await project.check();
  expect(code).toBe(1);
  expect(stderr).toContain('cannot check kubernetes, containerd, cniPlugins, crictl, calico for');
  for (const reason of ['no kubeadm 1.36.7', 'HTTP 404', 'web page', 'does not exist', 'HTTP 403'])
    expect(stderr).toContain(reason);
  expect(stdout).toContain('runc: "1.4.6"');
  expect(stdout + stderr).not.toContain('hunter2');
});

test('the next minor version passes the check, lock and the validation of upgrade with one var', async () => {
  const project = await setUp({
    [`/v${nextMinor}/deb/Packages`]: index(`${nextMinor}.0`),
    '/v1.37.0/crictl': 'a',
    '/calico/v3.33.1/': 'b',
  });
  project.setVars(`versions: { kubernetes: '${nextMinor}.0' }\n${project.mirror}`);
  expect(await project.check()).toMatchObject({ code: 0 });
  expect(await project.lock([site, upgrade])).toMatchObject({
    code: 0,
    stdout: expect.stringContaining('Nothing to pin'),
  });
  expect(await project.run(playbookCommand(upgrade), '--validate')).toMatchObject({ code: 0 });
});

test('without --check it prints the catalogue, and refuses flags that have no effect', async () => {
  const { run } = await createProject('not: [valid');
  expect(await run(command)).toEqual({ code: 0, stdout: releasesTable(new Date()), stderr: '' });
  expect(await run(command, '-e', 'a=1')).toMatchObject({ code: 3, stderr: expect.stringContaining('add --check') });
  expect(await run(command, '--help')).toMatchObject({ code: 0, stdout: expect.stringContaining('--check') });
});

test('the files of a project with a bundle are those of upstream', () => {
  const [file] = listReleaseFiles('runc', '1.4.9', { ...defaults, mirror: 'http://127.0.0.1:8480' });
  expect(file?.urls).toEqual(['https://github.com/opencontainers/runc/releases/download/v1.4.9/runc.amd64']);
});
