/* evidence
needs: own hosts
keepsDefaultCluster: true
covers:
  [cluster/features/certificates, commands/change-nodes, commands/rotate-ca, kube/certificates,
   playbooks/change-nodes.ts, playbooks/rotate-ca.ts, roles/certificate-schedule, roles/kube-certificates,
   roles/restore]
proves:
  Intermediate CAs: cluster with stubs
  Restore of a backup from before rotate-ca: cluster with stubs
  New address of a cluster of one machine: cluster with stubs
*/

import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { splitCertificates } from '../../kube/certificates/authorities.ts';
import { withoutChanges } from '../e2e/adoption.ts';
import { expectConverged, expectWorkingCluster, kubectlIn, resetHosts, run, statusOf } from '../e2e/cluster.ts';
import { changed, ssh } from '../e2e/site.ts';
import { cacheDir, kubernetes, stateDir, versionArgs } from '../lab/layout.ts';
import { overrides } from '../lab/overrides.ts';
import type { Shape } from '../lab/shape.ts';
import { addressIn } from '../lab/shape.ts';
import { type Issued, issueCa } from '../support/company-ca.ts';
import { confirmed, moveHosts, readAdmin, refusalOf, runWithKills, statusWith } from './in-place.ts';

const host = 'xn04';

/** Keeps a CA in the cache, so that a failed case can be repeated on the same cluster. */
function cachedCa(...args: Parameters<typeof issueCa>): Issued {
  const path = join(stateDir, `ca-${args[0]}.json`);
  if (!existsSync(path)) writeFileSync(path, JSON.stringify(issueCa(...args)), { mode: 0o600 });
  return JSON.parse(readFileSync(path, 'utf8'));
}

const root = cachedCa('root');
const issuing = cachedCa('issuing', root);
const folder = join(cacheDir, 'company-ca-backups');

function withNewCas(generation: number): Shape {
  const issue = (name: string) =>
    cachedCa(`${name}-${generation}`, issuing, {
      extensions: ['basicConstraints=critical,CA:true,pathlen:0', 'keyUsage=critical,keyCertSign'],
    });
  const authorities = { kubernetes: issue('cluster'), frontProxy: issue('proxy'), etcd: issue('etcd') };
  const kubeadm = {
    ...overrides.kubeadm,
    etcdImage: { imageTag: '3.6.5-0' },
    kubelet: { ...overrides.kubeadm.kubelet, serverTLSBootstrap: true },
  };
  return {
    controlPlane: [host],
    vars: { certificates: { authorities, schedule: 'yearly' }, kubeadm, backup: { directory: folder } },
  };
}

const [first, second] = [withNewCas(1), withNewCas(2)];
const kubectl = (args: string): string => kubectlIn(first, args.split(' '));

function expectVerifiedByRoot(shape: Shape): void {
  const server = `${addressIn(shape, host)}:6443`;
  expect(
    ssh(host, `cat >/run/root.crt; curl -sS --cacert /run/root.crt https://${server}/readyz`, root.certificate),
  ).toBe('ok');
  expect(ssh(host, `openssl s_client -CAfile /run/root.crt -connect ${server}`)).toContain(
    'Verify return code: 0 (ok)',
  );
}

const publishedCas = (): readonly string[] =>
  splitCertificates(
    kubectl('-n kube-system get configmap extension-apiserver-authentication -o jsonpath={.data.client-ca-file}'),
  );

it('site builds a cluster that openssl and curl verify with only the root', () => {
  resetHosts(first);
  run(first, 'site', ...versionArgs(kubernetes.previousPatch));
  expectVerifiedByRoot(first);
  expectConverged(first, ...versionArgs(kubernetes.previousPatch));
});

it('another certificate under the same root does not authenticate', () => {
  const { certificate, key } = issueCa('other/O=system:masters', issuing, {
    extensions: ['extendedKeyUsage=clientAuth'],
  });
  expect(statusWith(host, '--cert /run/input', certificate + key)).toBe('401');
});

it('upgrade, the renewal timer and renew keep the chain', () => {
  run(first, 'upgrade');
  expectVerifiedByRoot(first);
  ssh(host, 'kubeadm certs renew apiserver && systemctl start konverge-certificates');
  expectVerifiedByRoot(first);
  run(first, 'renew', '--force');
  expectVerifiedByRoot(first);
});

it('rotate-ca moves to new intermediates, after which the old certificate and token are rejected', async () => {
  const [{ client }, token] = [readAdmin(host), kubectl('create token default')];
  const oldLogins = () => [
    statusWith(host, '--cert /run/input', client),
    statusWith(host, '-H @/run/input', `Authorization: Bearer ${token}`),
  ];
  rmSync(folder, { recursive: true, force: true });
  kubectl('create configmap kept --from-literal=from=before');
  run(first, 'backup');
  expect(refusalOf(first, 'rotate-ca', ...confirmed)).toContain('has the key that the cluster uses now');
  const { stdout } = await withoutChanges(second, () => run(second, 'rotate-ca', '--check'));
  expect(stdout).toContain('restart etcd, kube-apiserver');
  run(second, 'rotate-ca', ...confirmed);
  expect(oldLogins()).toEqual(['200', '200']);
  expect(() => ssh(host, 'konverge-certificates')).toThrow('the CAs are being rotated');
  run(second, 'rotate-ca', '--finish', ...confirmed);
  expect(oldLogins()).toEqual(['401', '401']);
  expect(publishedCas()).toEqual([readAdmin(host).ca]);
  expectVerifiedByRoot(second);
  expectConverged(second);
});

it('a backup from before restores, and the old CA stays rejected', () => {
  kubectl('delete configmap kept --ignore-not-found');
  run(second, 'restore', '--from', statusOf(second).status.backup?.file ?? '', ...confirmed);
  expect(kubectl('get configmap kept -o jsonpath={.data.from}')).toBe('before');
  expect(publishedCas()).toEqual([readAdmin(host).ca]);
});

it('the cluster comes back with its objects after its address changed while it was off', async () => {
  const moved: Shape = { ...second, moved: [host] };
  await moveHosts(moved);
  expect(refusalOf(moved, 'site')).toContain('run npx konverge change-nodes');
  expect(run(moved, 'change-nodes', '--check').stdout).toContain('update the peer URL');
  await runWithKills(moved, [/serving certificates/, /etcd member/], 'change-nodes');
  expect(kubectl('get configmap kept -o jsonpath={.data.from}')).toBe('before');
  expectWorkingCluster(moved, { from: host, to: host });
  expect(changed(run(moved, 'change-nodes', ...confirmed))).toEqual([]);
  expectVerifiedByRoot(moved);
});
