import { once } from 'node:events';
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { z } from 'zod';
import { defineFetchUrl } from '../../../../lib/resources/fetch-url.ts';
import { packageRepo } from '../../../../lib/resources/packages/package-repo.ts';
import { sh } from '../../../../lib/script/sh.ts';
import { debRepository } from '../../../support/package-fixtures.ts';
import { emptyDebianHost, packageSandbox } from '../../../support/package-sandbox.ts';
import { converge, runOn, tempDir } from '../../../support/resource-harness.ts';
import { createSigner, stopGpgAgent } from '../../../support/signing.ts';

function readArguments(pid: string): string {
  try {
    return readFileSync(`/proc/${pid}/cmdline`, 'utf8');
  } catch {
    return '';
  }
}

/** Serves `folder` behind a login. `exposed` collects the processes that have its URL with the password as an argument. */
async function servePrivately(folder: string): Promise<{ readonly url: string; readonly exposed: string[] }> {
  const exposed: string[] = [];
  const server = createServer(({ url = '', headers }, response) => {
    const processes = readdirSync('/proc').filter((name) => /^\d+$/.test(name));
    exposed.push(
      ...processes
        .map(readArguments)
        .filter((text) => /^(?:curl|wget)\0/.test(text) && text.includes(`@${headers.host}`)),
    );
    if (headers.authorization !== `Basic ${btoa('svc:open@sesame')}`)
      response.writeHead(401, { 'WWW-Authenticate': 'Basic realm="test"' }).end();
    else if (existsSync(join(folder, url))) response.end(readFileSync(join(folder, url)));
    else response.writeHead(404).end();
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  onTestFinished(() => void server.close());
  const { port } = z.object({ port: z.number() }).parse(server.address());
  return { url: `http://svc:open%40sesame@127.0.0.1:${port}`, exposed };
}

it.each([
  ['curl_url', ['-fsS']],
  ['wget_url', ['-q', '-O', '-']],
])('%s logs in without the password in its arguments', async (name, options) => {
  const folder = await tempDir();
  writeFileSync(join(folder, 'file'), 'content');
  const { url, exposed } = await servePrivately(folder);
  const fetch = (path: string) => runOn('dash', sh`${defineFetchUrl}; ${name} ${`${url}/${path}`} ${options}`);
  expect((await fetch('file')).stdout.toString()).toBe('content');
  expect((await fetch('missing')).code).not.toBe(0);
  expect(exposed).toEqual([]);
});

it('an apt repository with a password converges, and only root can read its definition', async () => {
  const [folder, home] = [await tempDir(), await tempDir()];
  const signer = await createSigner(home, 'ours');
  const deb = await debRepository(folder, [{ name: 'kubelet', version: '1.29.6-1.1' }]);
  await signer.clearSign(join(deb, 'Release'), join(deb, 'InRelease'));
  await stopGpgAgent(home);
  writeFileSync(join(deb, 'key'), signer.armored);
  const { url, exposed } = await servePrivately(deb);
  const box = await packageSandbox();
  await box.inside(emptyDebianHost);
  const repo = packageRepo('private', { deb: { uri: `${url}/`, suite: '/', key: { url: `${url}/key` } } });
  const path = '/etc/apt/sources.list.d/private.sources';
  await converge('dash', repo, box);
  expect(await box.inside(sh`stat -c %a ${path}; chmod 644 ${path}`)).toBe('600\n');
  expect(await converge('dash', repo, box)).toEqual([{ path: expect.stringContaining('only by root') }]);
  expect(await converge('dash', repo, box)).toEqual([]);
  expect(exposed).toEqual([]);
});
