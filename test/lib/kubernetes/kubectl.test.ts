import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { TLSSocket } from 'node:tls';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { z } from 'zod';
import { defineKubectl, waitForCrds } from '../../../lib/kubernetes/internal.ts';
import { sh } from '../../../lib/script/sh.ts';
import { packageSandbox } from '../../support/package-sandbox.ts';
import { runOn } from '../../support/resource-harness.ts';

const folder = mkdtempSync(join(tmpdir(), 'peek-'));
const at = (name: string): string => join(folder, name);
let server: Server;
const discovery = new Map<string, object>([
  [
    '/apis/x.org?pretty=false',
    { versions: [{ groupVersion: 'x.org/v2' }], preferredVersion: { groupVersion: 'x.org/v1' } },
  ],
  ['/apis/x.org/v1?pretty=false', { resources: [{ name: 'pools' }, { name: 'peers' }] }],
]);

/** Signed by the test's own CA; certificate and key in one file, as the kubelet keeps them. */
function certificate(name: string): string {
  const openssl = (...args: readonly string[]) => execFileSync('openssl', args, { cwd: folder, stdio: 'ignore' });
  openssl('req', '-newkey', 'rsa:2048', '-nodes', '-subj', `/CN=${name}`, '-keyout', 'key', '-out', 'request');
  writeFileSync(at('san'), 'subjectAltName=IP:127.0.0.1');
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
  return readFileSync(at('cert'), 'utf8') + readFileSync(at('key'), 'utf8');
}

beforeAll(async () => {
  const authority = [
    'req',
    '-x509',
    '-newkey',
    'rsa:2048',
    '-nodes',
    '-subj',
    '/CN=kubernetes',
    '-keyout',
    'ca.key',
    '-out',
    'ca',
  ];
  execFileSync('openssl', authority, { cwd: folder, stdio: 'ignore' });
  const pem = certificate('kube-apiserver');
  writeFileSync(at('kubelet.pem'), certificate('system:node:mn01'));
  const options = { cert: pem, key: pem, ca: readFileSync(at('ca')), requestCert: true };
  server = createServer(options, ({ url, socket }, response) => {
    const asker =
      socket instanceof TLSSocket && socket.authorized ? String(socket.getPeerCertificate().subject.CN) : 'nobody';
    const listed = discovery.get(url ?? '');
    response.statusCode = url === '/readyz' || listed !== undefined ? 200 : 500;
    response.end(JSON.stringify(listed) ?? `ok, ${asker}`);
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
});
afterAll(() => {
  server.close();
  rmSync(folder, { recursive: true });
});

const port = (): number => z.object({ port: z.number() }).parse(server.address()).port;

async function node() {
  const host = await packageSandbox();
  await host.inside(sh`mkdir -p /etc/kubernetes/pki /var/lib/kubelet/pki
cp ${at('ca')} /etc/kubernetes/pki/ca.crt
cp ${at('kubelet.pem')} /var/lib/kubelet/pki/kubelet-client-current.pem
printf '#!/bin/sh\necho kubectl is asked\n' >/usr/bin/kubectl
chmod 755 /usr/bin/kubectl`);
  return host;
}

it('definitions that the API lists are served; of others kubectl must say so', async () => {
  const host = await node();
  const served = async (...names: readonly string[]): Promise<string> => {
    const { script } = waitForCrds(names, { address: '127.0.0.1', port: port() }).probe;
    return (await runOn('dash', script, host)).stdout.toString().trim();
  };
  expect(await served('pools.x.org', 'peers.x.org')).toBe('yes');
  expect(await served('pools.x.org', 'pool.x.org')).toBe('no');
  expect(await served('pools.x.org', 'peers.y.org')).toBe('no');
});

it('an API server is asked by curl as the kubelet; where that gives no good answer kubectl is asked', async () => {
  const host = await node();
  const ask = (path: string) =>
    runOn(
      'dash',
      sh`${defineKubectl({ address: '127.0.0.1', port: port() })}
k get --raw ${path}`,
      host,
    );
  expect((await ask('/readyz')).stdout.toString()).toBe('ok, system:node:mn01');
  expect((await ask('/metrics')).stdout.toString()).toBe('kubectl is asked\n');
  await host.inside(sh`rm /var/lib/kubelet/pki/kubelet-client-current.pem`);
  expect((await ask('/readyz')).stdout.toString()).toBe('kubectl is asked\n');
});
