import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { createServer, type RequestListener } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { sh } from '../../lib/script/sh.ts';
import { proxyAndCa } from '../../roles/proxy-and-ca/index.ts';
import { runOn, tempDir } from '../support/resource-harness.ts';
import { applyRole } from '../support/role-machine.ts';
import { type Sandbox, sandbox } from '../support/sandbox.ts';

type Vars = Parameters<typeof proxyAndCa>[0];

/** Applies the role to the machine, and again: the second time nothing may change. */
async function reached(box: Sandbox, vars: Vars): Promise<readonly string[]> {
  const changed = await applyRole(box, proxyAndCa(vars));
  expect(await applyRole(box, proxyAndCa(vars))).toEqual([]);
  return changed;
}

async function listening(server: ReturnType<typeof createServer>): Promise<number> {
  await new Promise<void>((ready) => server.listen(0, '127.0.0.1', ready));
  onTestFinished(() => void server.close());
  const address = server.address();
  return typeof address === 'object' && address !== null ? address.port : 0;
}

it('apt and downloads ask the proxy, but for whom they are to ask directly; without the var all is as it was', async () => {
  const asked: string[] = [];
  const note: (name: string) => RequestListener = (name) => (request, response) => {
    asked.push(`${name} ${request.url}`);
    response.writeHead(404).end();
  };
  const proxy = `http://127.0.0.1:${await listening(createServer(note('proxy')))}`;
  const direct = `http://127.0.0.1:${await listening(createServer(note('direct')))}`;
  const box = await sandbox({ layers: ['/root', '/usr/local'] });
  const fetch = async (url: string) => {
    asked.length = 0;
    await runOn('dash', sh`curl -s -m 5 ${url}/file`, box.environment);
    await box.put('/etc/apt/one.list', `deb [trusted=yes] ${url}/debian bookworm main\n`);
    const own = ['-o', 'Dir::Etc::sourcelist=/etc/apt/one.list', '-o', 'Dir::Etc::sourceparts=/dev/null'];
    await runOn('dash', sh`apt-get ${own} -o APT::Sandbox::User=root update`, box.environment);
    return asked.filter((each) => /file|InRelease/.test(each));
  };
  const outside = 'http://packages.invalid';
  await reached(box, {
    proxy: { http: proxy, https: proxy, except: ['127.0.0.1', '.example.internal', '10.0.0.0/8'] },
  });
  expect(await fetch(outside)).toEqual([`proxy ${outside}/file`, `proxy ${outside}/debian/dists/bookworm/InRelease`]);
  expect(await fetch(direct)).toEqual(['direct /file', 'direct /debian/dists/bookworm/InRelease']);
  expect(await reached(box, {})).toEqual([
    'blockAbsent /root/.curlrc: no proxy',
    'absent /etc/apt/apt.conf.d/80konverge-proxy',
  ]);
});

it('the host trusts an authority of the operator’s as long as the vars name it', async () => {
  const folder = await tempDir();
  const openssl = (...args: readonly string[]) => execFileSync('openssl', args, { cwd: folder, stdio: 'pipe' });
  const ec = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-days', '2'];
  openssl('req', '-x509', ...ec, '-subj', '/CN=authority of a test', '-keyout', 'ca.key', '-out', 'ca.crt');
  const name = ['-addext', 'subjectAltName=IP:127.0.0.1', '-addext', 'basicConstraints=CA:FALSE'];
  openssl(
    'req',
    '-x509',
    ...ec,
    '-subj',
    '/CN=mirror',
    ...name,
    '-CA',
    'ca.crt',
    '-CAkey',
    'ca.key',
    '-keyout',
    'key',
    '-out',
    'crt',
  );
  const read = (file: string) => readFileSync(join(folder, file), 'utf8');
  const mirror = createTlsServer({ key: read('key'), cert: read('crt') }, (_, response) => void response.end('here'));
  const url = `https://127.0.0.1:${await listening(mirror)}/`;
  // Hooks of the test's own machine, such as Java's, are slow and prove nothing.
  const box = await sandbox({ layers: ['/root', '/usr/local'], folders: ['/etc/ca-certificates/update.d'] });
  const said = async () => (await runOn('dash', sh`curl -s -m 5 ${url}`, box.environment)).stdout.toString();
  expect(await said()).toBe('');
  await reached(box, { authorities: read('ca.crt') });
  expect(await said()).toBe('here');
  await reached(box, {});
  expect(await said()).toBe('');
});

it('the list of authorities of an image whose files all have one time is left alone, until their folder changes', async () => {
  const box = await sandbox({ layers: ['/root', '/usr/local'], folders: ['/etc/ca-certificates/update.d'] });
  const folder = '/usr/local/share/ca-certificates';
  await runOn('dash', sh`touch -d @1700000000 ${folder} /etc/ssl/certs/ca-certificates.crt`, box.environment);
  expect(await reached(box, {})).toEqual([]);
  await runOn('dash', sh`touch ${folder}`, box.environment);
  expect(await reached(box, {})).toEqual([expect.stringContaining('list of trusted authorities')]);
});
