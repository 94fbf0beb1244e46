// The pki directory of a control-plane node, made with openssl, and the real probe on such files.

import { createPublicKey, generateKeyPairSync } from 'node:crypto';
import { type NodePki, type PkiLayout, pkiProbe } from '../../kube/certificates/pki.ts';
import { type Issued, issueCa } from './company-ca.ts';
import { type RunEnvironment, runOn } from './resource-harness.ts';
import { createFileTree, rebaseScript } from './stub-commands.ts';

/** Contents by their path in the pki directory. */
export type PkiFiles = Readonly<Record<string, string | undefined>>;

export const firstCertificate = (text: string): string => `${text.split(/(?<=END CERTIFICATE-----)/)[0]}\n`;

export const pairFiles = (name: string, { certificate, key }: Issued): PkiFiles => ({
  [`${name}.crt`]: firstCertificate(certificate),
  [`${name}.key`]: key,
});

export const issueLeaf = (ca: Issued, ...addresses: readonly string[]): Issued =>
  issueCa('leaf', ca, {
    extensions: addresses.length === 0 ? [] : [`subjectAltName=${addresses.map((ip) => `IP:${ip}`).join(',')}`],
  });

export function serviceAccountFiles(pair = generateKeyPairSync('ec', { namedCurve: 'P-256' })) {
  return {
    'sa.key': pair.privateKey.export({ type: 'pkcs8', format: 'pem' }),
    'sa.pub': createPublicKey(pair.privateKey).export({ type: 'spki', format: 'pem' }),
  };
}

/** Returns a function that issues the files of a node. */
export function createCluster(ca = issueCa('kubernetes')) {
  const [proxy, etcd, serviceAccount] = [issueCa('front-proxy-ca'), issueCa('etcd-ca'), serviceAccountFiles()];
  return (address: string): PkiFiles => ({
    ...pairFiles('ca', ca),
    ...pairFiles('front-proxy-ca', proxy),
    ...pairFiles('etcd/ca', etcd),
    ...serviceAccount,
    ...pairFiles('apiserver', issueLeaf(ca, address)),
    ...pairFiles('apiserver-kubelet-client', issueLeaf(ca)),
    ...pairFiles('front-proxy-client', issueLeaf(proxy)),
    ...pairFiles('apiserver-etcd-client', issueLeaf(etcd)),
    ...pairFiles('etcd/healthcheck-client', issueLeaf(etcd)),
    ...pairFiles('etcd/server', issueLeaf(etcd, address, '127.0.0.1')),
    ...pairFiles('etcd/peer', issueLeaf(etcd, address)),
  });
}

/** Runs the probe on a joined node with these files. An absolute path is one outside the pki directory. */
export async function readPki(
  files: PkiFiles,
  layout: PkiLayout = 'stacked',
  environment?: RunEnvironment,
): Promise<{ readonly pki: NodePki | undefined; readonly output: string }> {
  const entries = Object.entries({ '/etc/kubernetes/kubelet.conf': '', ...files }).flatMap(([path, content]) =>
    content === undefined ? [] : [[path.startsWith('/') ? path.slice(1) : `etc/kubernetes/pki/${path}`, content]],
  );
  const root = await createFileTree(Object.fromEntries(entries));

  const probe = pkiProbe(layout);
  const { code, stdout, stderr } = await runOn('dash', rebaseScript(root, probe.script), environment);
  if (code !== 0) throw new Error(`the probe exited with ${code}: ${stderr.toString()}`);
  return { pki: probe.parse(stdout), output: Buffer.concat([stdout, stderr]).toString() };
}
