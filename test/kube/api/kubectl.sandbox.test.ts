import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { TLSSocket } from 'node:tls';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { z } from 'zod';
import { defineApiGet } from '../../../kube/api/api-get.ts';
import { defineKubectl } from '../../../kube/api/kubectl.ts';
import { waitForCrds } from '../../../kube/api/waits.ts';
import { sh } from '../../../lib/script/sh.ts';
import { packageSandbox } from '../../support/package-sandbox.ts';
import { runOn } from '../../support/resource-harness.ts';

const dir = mkdtempSync(join(tmpdir(), 'kubectl-'));
const pathTo = (name: string): string => join(dir, name);
let server: Server;
const discovery = new Map<string, object>([
  [
    '/apis/x.org?pretty=false',
    { versions: [{ groupVersion: 'x.org/v2' }], preferredVersion: { groupVersion: 'x.org/v1' } },
  ],
  ['/apis/x.org/v1?pretty=false', { resources: [{ name: 'pools' }, { name: 'peers' }] }],
]);

const newKey = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes'];

/** Returns a certificate signed by the test CA and its key in one file, as the kubelet stores them. */
function certificate(name: string): string {
  const openssl = (...args: readonly string[]) => execFileSync('openssl', args, { cwd: dir, stdio: 'ignore' });
  openssl('req', ...newKey, '-subj', `/CN=${name}`, '-keyout', 'key', '-out', 'request');
  writeFileSync(pathTo('san'), 'subjectAltName=IP:127.0.0.1');
  openssl(
    'x509',
    '-req',
    '-in',
    'request',
    '-CA',
    'ca',
    '-CAkey',
    'ca.key',
    '-CAcreateserial',
    '-extfile',
    'san',
    '-out',
    'cert',
  );
  return readFileSync(pathTo('cert'), 'utf8') + readFileSync(pathTo('key'), 'utf8');
}

beforeAll(async () => {
  const caArgs = ['req', '-x509', ...newKey, '-subj', '/CN=kubernetes', '-keyout', 'ca.key', '-out', 'ca'];
  execFileSync('openssl', caArgs, { cwd: dir, stdio: 'ignore' });
  const pem = certificate('kube-apiserver');
  writeFileSync(pathTo('kubelet.pem'), certificate('system:node:mn01'));
  const options = { cert: pem, key: pem, ca: readFileSync(pathTo('ca')), requestCert: true };
  server = createServer(options, ({ url, socket }, response) => {
    const client =
      socket instanceof TLSSocket && socket.authorized ? String(socket.getPeerCertificate().subject.CN) : 'anonymous';
    const listed = discovery.get(url ?? '');
    if (url?.startsWith('/objects/')) {
      response.statusCode = Number(/\d+/.exec(url)?.[0]);
      response.end(`${JSON.stringify({ url, client })}\n`);
      return;
    }
    response.statusCode = url === '/readyz' || listed !== undefined ? 200 : 500;
    response.end(JSON.stringify(listed) ?? `ok, ${client}`);
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
});
afterAll(() => {
  server.close();
  rmSync(dir, { recursive: true });
});

const port = (): number => z.object({ port: z.number() }).parse(server.address()).port;

async function node() {
  const host = await packageSandbox();
  await host.inside(sh`mkdir -p /etc/kubernetes/pki /var/lib/kubelet/pki
cp ${pathTo('ca')} /etc/kubernetes/pki/ca.crt
cp ${pathTo('kubelet.pem')} /var/lib/kubelet/pki/kubelet-client-current.pem
printf '#!/bin/sh\necho kubectl was called\n' >/usr/bin/kubectl
chmod 755 /usr/bin/kubectl`);
  return host;
}

it('waitForCrds passes for CRDs in API discovery, and not for missing ones', async () => {
  const host = await node();
  const served = async (...names: readonly string[]): Promise<string> => {
    const { script } = waitForCrds(names, { address: '127.0.0.1', port: port() }).probe;
    return (await runOn('dash', script, host)).stdout.toString().trim();
  };
  expect(await served('pools.x.org', 'peers.x.org')).toBe('yes');
  expect(await served('pools.x.org', 'pool.x.org')).toBe('no');
  expect(await served('pools.x.org', 'peers.y.org')).toBe('no');
});

it('k get --raw uses curl with the kubelet certificate and falls back to kubectl', async () => {
  const host = await node();
  const get = (path: string) =>
    runOn(
      'dash',
      sh`${defineKubectl({ address: '127.0.0.1', port: port() })}
k get --raw ${path}`,
      host,
    );
  expect((await get('/readyz')).stdout.toString()).toBe('ok, system:node:mn01');
  expect((await get('/metrics')).stdout.toString()).toBe('kubectl was called\n');
  await host.inside(sh`rm /var/lib/kubelet/pki/kubelet-client-current.pem`);
  expect((await get('/readyz')).stdout.toString()).toBe('kubectl was called\n');
});

it('api_get prints the objects that exist with the credentials of admin.conf, and falls back to kubectl', async () => {
  const host = await node();
  const [cert = '', key = ''] = certificate('kubernetes-admin').split(/(?=-----BEGIN PRIVATE)/);
  const cluster = `    certificate-authority-data: ${readFileSync(pathTo('ca'), 'base64')}\n    server: https://127.0.0.1:1\n`;
  const conf = `${cluster}    client-certificate-data: ${btoa(cert)}\n    client-key-data: ${btoa(key)}\n`;
  const kubectl = `#!/bin/sh
case $* in */404/*) echo 'Error from server (NotFound)' >&2; exit 1 ;; */500/*) echo broken >&2; exit 1 ;; esac
echo 'Warning: deprecated' >&2; echo '{"from":"kubectl"}'`;
  await host.inside(sh`printf %s ${conf} >/etc/kubernetes/admin.conf
printf %s ${kubectl} >/usr/bin/kubectl
rm /var/lib/kubelet/pki/kubelet-client-current.pem`);
  const get = async (...codes: readonly number[]) => {
    const script = sh`${defineApiGet({ address: '127.0.0.1', port: port() })}
api_get ${codes.map((code, i) => `/objects/${code}/${i}`)}`;
    const { code, stdout, stderr } = await runOn('dash', script, host);
    return { code, stdout: stdout.toString(), stderr: stderr.toString() };
  };
  const found = (i: number) => `{"url":"/objects/200/${i}?limit=500","client":"kubernetes-admin"}\n`;
  expect(await get(200, 404, 200)).toEqual({ code: 0, stdout: found(0) + found(2), stderr: '' });
  expect(await get(404)).toEqual({ code: 0, stdout: '', stderr: '' });
  expect(await get(200, 403)).toMatchObject({ code: 1, stdout: '', stderr: expect.stringContaining('/objects/403/1') });
  await host.inside(sh`: >/etc/kubernetes/admin.conf`);
  expect(await get(404, 200)).toEqual({ code: 0, stdout: '{"from":"kubectl"}\n', stderr: '' });
  expect(await get(200, 500)).toEqual({ code: 1, stdout: '', stderr: 'broken\n' });
});
