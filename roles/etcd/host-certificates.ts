import { type AnyResource, type Context, file, refused } from '../../lib/index.ts';
import { planned } from '../../lib/internal.ts';
import { type CaState, caKeyProbe, decideCa, etcdCaProbe, generatedCa } from './ca.ts';
import { signedCertificate } from './certificate.ts';
import { signingProbe } from './certificate-scripts.ts';
import { account, caFiles, memberFiles } from './paths.ts';
import type { Peer } from './peers.ts';
import type { EtcdVars } from './vars.ts';

export interface CertificateInputs {
  readonly peers: readonly Peer<CaState>[];
  /** Whether any etcd host, including this one, has data. */
  readonly hasData: boolean;
  /** In a dry run: whether an earlier host would already have generated the CA. */
  readonly createdByEarlierHost: boolean;
}

interface HostCa {
  /** Undefined in a dry run if the CA does not exist yet. */
  readonly pem: string | undefined;
  /** Resources whose change requires a restart of etcd. */
  readonly restartOn: readonly AnyResource[];
}

/**
 * Ensures that this host has the CA, the CA key and a member certificate for its name and addresses. Returns the
 * resources that require a restart: etcd reloads its own certificate, but reads the CA only at startup.
 * @throws Refused if the CA is inconsistent or unavailable
 */
export async function ensureCertificates(
  context: Context,
  vars: EtcdVars,
  inputs: CertificateInputs,
): Promise<readonly AnyResource[]> {
  const { host, ensure, read } = context;
  const { pem, restartOn } = await ensureCa(context, vars, inputs);
  const sans = [host.name, host.address, 'localhost', '127.0.0.1'];
  const sign = (request: string): Promise<string> =>
    read(signingProbe({ request, sans, usage: 'serverAuth,clientAuth', days: vars.certificateDays }));
  const spec = {
    name: host.name,
    sans,
    authority: pem,
    renewBelow: Math.min(vars.renewBelow, vars.certificateDays - 1),
  };
  await ensure(signedCertificate({ ...memberFiles, owner: account }, spec, sign));
  return restartOn;
}

async function ensureCa(context: Context, { assumeNoCluster }: EtcdVars, inputs: CertificateInputs): Promise<HostCa> {
  const { host, ensure, read } = context;
  const { peers, hasData, createdByEarlierHost } = inputs;
  const local = await read(etcdCaProbe);
  const decision = decideCa({ name: host.name, local, others: peers, hasData, assumeNoCluster });
  switch (decision.action) {
    case 'refuse':
      throw refused(decision.reason, { fix: decision.fix });
    case 'keep':
      return ensureCaCertificate(context, local.pem);
    case 'copy':
      return copyCa(context, peers, decision.from);
    default:
      if (createdByEarlierHost) return planCaCopy(context);
      await ensure(generatedCa());
      return ensureCaCertificate(context, (await read(etcdCaProbe)).pem);
  }
}

async function ensureCaCertificate({ ensure }: Context, pem: string | undefined): Promise<HostCa> {
  if (pem === undefined) return { pem, restartOn: [] };
  const restartOn = [file(caFiles.certFile, { content: pem })];
  await ensure(...restartOn);
  return { pem, restartOn };
}

async function copyCa(context: Context, peers: readonly Peer<CaState>[], from: string): Promise<HostCa> {
  const source = peers.find(({ name }) => name === from);
  if (source?.reach === undefined) throw refused('the host with the etcd CA is no longer reachable');
  const key = await source.reach.read(caKeyProbe);
  // Copy the key first, so that an interrupted run does not leave a CA that cannot sign.
  await context.ensure(file(caFiles.keyFile, { content: key, mode: 0o600 }));
  return ensureCaCertificate(context, source.state?.pem);
}

/** Reports the files that a real run will copy from the host that generates the CA. */
async function planCaCopy({ ensure }: Context): Promise<HostCa> {
  await ensure(
    planned('file', caFiles.keyFile, [{ path: 'file (secret)', to: '0600 root:root' }]),
    planned('file', caFiles.certFile, [{ path: 'file', to: '0644 root:root' }]),
  );
  return { pem: undefined, restartOn: [] };
}
