import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { createServer, type RequestListener } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { sh } from '../../../lib/script/sh.ts';
import { proxyAndCa } from '../../../roles/proxy-and-ca/index.ts';
import { runOn, tempDir } from '../../support/resource-harness.ts';
import { applyRole } from '../../support/role-machine.ts';
import { type Sandbox, sandbox } from '../../support/sandbox.ts';

type Vars = Parameters<typeof proxyAndCa>[0];

/** Applies the role twice, asserts that the second run changes nothing, and returns the changes of the first. */
async function applyTwice(box: Sandbox, vars: Vars): Promise<readonly string[]> {
  const changed = await applyRole(box, proxyAndCa(vars));
  expect(await applyRole(box, proxyAndCa(vars))).toEqual([]);
  return changed;
}

/** Hides the machine's hooks, such as Java's, and all but one of its CAs, each of which costs an update four processes. */
async function trustStoreSandbox(): Promise<Sandbox> {
  const box = await sandbox({ layers: ['/root', '/usr/local'], folders: ['/etc/ca-certificates/update.d'] });
  const list = '/etc/ca-certificates.conf';
  await box.put(list, `${/^[^#!\n].*/m.exec(readFileSync(list, 'utf8'))?.[0]}\n`);
  return box;
}

async function listen(server: ReturnType<typeof createServer>): Promise<number> {
  await new Promise<void>((ready) => server.listen(0, '127.0.0.1', ready));
  onTestFinished(() => void server.close());
  const address = server.address();
  return typeof address === 'object' && address !== null ? address.port : 0;
}

it('apt and curl use the proxy except for excluded hosts, and unsetting it removes the configuration', async () => {
  const requests: string[] = [];
  const record: (name: string) => RequestListener = (name) => (request, response) => {
    requests.push(`${name} ${request.url}`);
    response.writeHead(404).end();
  };
  const proxy = `http://127.0.0.1:${await listen(createServer(record('proxy')))}`;
  const direct = `http://127.0.0.1:${await listen(createServer(record('direct')))}`;
  const box = await sandbox({ layers: ['/root', '/usr/local'] });
  const fetch = async (url: string) => {
    requests.length = 0;
    await runOn('dash', sh`curl -s -m 5 ${url}/file`, box.environment);
    await box.put('/etc/apt/one.list', `deb [trusted=yes] ${url}/debian bookworm main\n`);
    const aptOptions = ['-o', 'Dir::Etc::sourcelist=/etc/apt/one.list', '-o', 'Dir::Etc::sourceparts=/dev/null'];
    await runOn('dash', sh`apt-get ${aptOptions} -o APT::Sandbox::User=root update`, box.environment);
    return requests.filter((line) => /file|InRelease/.test(line));
  };
  const outside = 'http://packages.invalid';
  await applyTwice(box, {
    proxy: { http: proxy, https: proxy, except: ['127.0.0.1', '.example.internal', '10.0.0.0/8'] },
  });
  expect(await fetch(outside)).toEqual([`proxy ${outside}/file`, `proxy ${outside}/debian/dists/bookworm/InRelease`]);
  expect(await fetch(direct)).toEqual(['direct /file', 'direct /debian/dists/bookworm/InRelease']);
  expect(await applyTwice(box, {})).toEqual([
    'blockAbsent /root/.curlrc: no proxy',
    'absent /etc/apt/apt.conf.d/80konverge-proxy',
  ]);
});

it('the host trusts an additional CA only while the vars include it', async () => {
  const folder = await tempDir();
  const openssl = (...args: readonly string[]) => execFileSync('openssl', args, { cwd: folder, stdio: 'pipe' });
  const ec = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-days', '2'];
  openssl('req', '-x509', ...ec, '-subj', '/CN=test CA', '-keyout', 'ca.key', '-out', 'ca.crt');
  const name = ['-addext', 'subjectAltName=IP:127.0.0.1', '-addext', 'basicConstraints=CA:FALSE'];
  const issuer = ['-CA', 'ca.crt', '-CAkey', 'ca.key'];
  openssl('req', '-x509', ...ec, '-subj', '/CN=mirror', ...name, ...issuer, '-keyout', 'key', '-out', 'crt');
  const read = (file: string) => readFileSync(join(folder, file), 'utf8');
  const mirror = createTlsServer({ key: read('key'), cert: read('crt') }, (_, response) => void response.end('here'));
  const url = `https://127.0.0.1:${await listen(mirror)}/`;
  const box = await trustStoreSandbox();
  const download = async () => (await runOn('dash', sh`curl -s -m 5 ${url}`, box.environment)).stdout.toString();
  expect(await download()).toBe('');
  await applyTwice(box, { trustedCAs: read('ca.crt') });
  expect(await download()).toBe('here');
  await applyTwice(box, {});
  expect(await download()).toBe('');
});

it('does not rebuild the trust store of an image with uniform timestamps until the CA directory changes', async () => {
  const box = await trustStoreSandbox();
  const folder = '/usr/local/share/ca-certificates';
  await runOn('dash', sh`touch -d @1700000000 ${folder} /etc/ssl/certs/ca-certificates.crt`, box.environment);
  expect(await applyTwice(box, {})).toEqual([]);
  await runOn('dash', sh`touch ${folder}`, box.environment);
  expect(await applyTwice(box, {})).toEqual([expect.stringContaining('system trust store')]);
});
