import { execFile } from 'node:child_process';
import { appendFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { splitCertificates } from '../../../kube/certificates/authorities.ts';
import { installClusterPrograms } from '../../support/api-server.ts';
import { tempDir } from '../../support/resource-harness.ts';
import { type Supplied, unusualAuthorities } from './unusual-authorities.ts';

const { kubernetes } = await installClusterPrograms();

/** Lets kubeadm issue a certificate, appends the chain as konverge does, and lets kubeadm load and verify the result. */
async function kubeadmAccepts({ certificate, key }: Supplied, version: string): Promise<boolean> {
  const folder = await tempDir();
  const header = { apiVersion: 'kubeadm.k8s.io/v1beta3' };
  const config = [
    {
      ...header,
      kind: 'InitConfiguration',
      localAPIEndpoint: { advertiseAddress: '192.0.2.1' },
      nodeRegistration: { name: 'a', criSocket: 'unix:///none' },
    },
    {
      ...header,
      kind: 'ClusterConfiguration',
      kubernetesVersion: `v${version}`,
      certificatesDir: folder,
      featureGates: { PublicKeysECDSA: true },
    },
  ];
  writeFileSync(join(folder, 'config'), config.map((document) => JSON.stringify(document)).join('\n---\n'));
  writeFileSync(join(folder, 'ca.crt'), splitCertificates(certificate)[0] ?? '');
  writeFileSync(join(folder, 'ca.key'), key);
  const args = ['init', 'phase', 'certs', 'apiserver', '--config', join(folder, 'config')];
  const run = () => promisify(execFile)(join(kubernetes, '..', version, 'kubeadm'), args);
  try {
    await run();
    appendFileSync(join(folder, 'apiserver.crt'), certificate);
    await run();
    return true;
  } catch (error) {
    if (/x509:|valid RSA or ECDSA private key/.test(String(error))) return false;
    throw error;
  }
}

test.each(unusualAuthorities)('kubeadm 1.34.3 fails exactly if a CA is refused: %s', async (_, ca, verdict) => {
  expect(await kubeadmAccepts(ca, '1.34.3')).toBe(verdict !== 'error');
});

test.each(unusualAuthorities.filter(([, , , earlier]) => earlier !== undefined))(
  'kubeadm 1.30.3 differs: %s',
  async (_, ca, verdict) => {
    expect(await kubeadmAccepts(ca, '1.30.3')).toBe(verdict === 'error');
  },
);
