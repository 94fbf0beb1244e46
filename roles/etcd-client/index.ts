import { dirname } from 'node:path';
import { z } from 'zod';
import { prepareRelease } from '../../kube/downloads/release.ts';
import { etcdCaProbe, readCertificateToReplace } from '../../kube/etcd/external/certificate.ts';
import { clientIdentity, issuedCertificate } from '../../kube/etcd/external/identities.ts';
import { etcdKubeletDropInAbsent, hasOwnEtcdPrograms } from '../../kube/etcd/external/install.ts';
import { probeEtcdPeers } from '../../kube/etcd/external/peers.ts';
import { cappedRenewBelow, certificateDays, forceRenewal, renewBelow } from '../../kube/etcd/external/vars.ts';
import { takeOverShape } from '../../kube/host/replacement.ts';
import { ifReachable } from '../../kube/query-hosts.ts';
import {
  artifact,
  type Context,
  defineRole,
  directory,
  fields,
  file,
  type HostHandle,
  pkg,
  refused,
} from '../../lib/index.ts';
import { planned, problemIf, rootDirectory, rootFile } from '../../lib/internal.ts';

const { absolutePath } = fields;

const etcdClientVars = z.strictObject({
  source: artifact.describe('release archive etcd-vVERSION-linux-ARCH.tar.gz; only etcdctl is installed'),
  etcdGroup: z.string().default('etcd').describe('inventory group of the etcd hosts'),
  caFile: absolutePath.describe('path of the etcd CA certificate'),
  certFile: absolutePath.describe("path of the API server's client certificate, in the same directory"),
  keyFile: absolutePath.describe('path of its private key, in the same directory'),
  certificateDays,
  renewBelow,
  forceRenewal,
  ...takeOverShape,
});

type EtcdClientVars = z.output<typeof etcdClientVars>;

/**
 * Gives the API server on this control-plane node access to external etcd: installs etcdctl, the etcd CA and a client
 * certificate. The private key is generated on this node, and any etcd host signs the request. kubeadm copies one
 * node's key, encrypted, to each control-plane node that joins.
 */
export const etcdClient = defineRole({
  name: 'etcd-client',
  vars: etcdClientVars,
  refuse: ({ caFile, certFile, keyFile }) =>
    problemIf(new Set([caFile, certFile, keyFile].map((path) => dirname(path))).size > 1, {
      message: 'caFile, certFile and keyFile must be in one directory, which is mounted into the API server',
      fix: 'move them to the same directory',
    }),
  run,
});

async function run(context: Context, vars: EtcdClientVars): Promise<void> {
  const { host, ensure } = context;
  const etcdctl = await prepareRelease(context, vars, {
    name: 'etcd-client',
    members: ['etcdctl'],
    archive: { name: 'etcdctl', strip: 1 },
    showsVersion: false,
    isOwn: hasOwnEtcdPrograms,
  });
  const openssl = pkg('openssl');

  await ensure(
    // The etcd role already installs etcdctl on etcd hosts.
    host.groups.includes(vars.etcdGroup) ? openssl : etcdctl.install({ beforePrograms: [openssl] }),
    directory(dirname(vars.certFile), { ...rootDirectory, mode: 0o700 }),
    etcdKubeletDropInAbsent,
  );

  const identity = clientIdentity(vars);
  const signer = await findSigner(context, vars);
  if (signer === undefined) {
    // Report what a real run will create once the CA exists.
    await ensure(
      planned('file', vars.caFile, [{ path: 'file', to: '0644 root:root' }]),
      planned('certificate', vars.certFile, [{ path: `issue a certificate for ${identity.name}` }]),
    );
    return;
  }

  const replace = await readCertificateToReplace(context, identity.files, vars.forceRenewal);
  const lifetime = { days: vars.certificateDays, renewBelow: cappedRenewBelow(vars), replace };
  await ensure(file(vars.caFile, { ...rootFile, content: signer.pem }), issuedCertificate(identity, signer, lifetime));
}

interface Signer {
  readonly handle: HostHandle;
  readonly pem: string;
}

/**
 * Returns the first etcd host that has the CA and its key, or undefined in a dry run if the CA does not exist yet.
 * @throws Refused if there is none
 */
async function findSigner(context: Context, { etcdGroup }: EtcdClientVars): Promise<Signer | undefined> {
  const local = context.host.groups.includes(etcdGroup)
    ? [{ name: context.host.name, reach: context, state: await ifReachable(() => context.read(etcdCaProbe)) }]
    : [];
  for (const { reach, state } of [...local, ...(await probeEtcdPeers(context, etcdGroup, () => etcdCaProbe))]) {
    if (reach !== undefined && state?.pem !== undefined && state.signs) return { handle: reach, pem: state.pem };
  }
  if (context.check) return undefined;
  throw refused('no etcd host with the etcd CA is reachable', {
    fix: 'fix the errors of the etcd play; one reachable etcd host is enough',
  });
}
