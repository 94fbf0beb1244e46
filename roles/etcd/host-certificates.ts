import { type CaState, caKeyProbe, decideCa, etcdCaProbe, generatedCa } from '../../kube/etcd/external/ca.ts';
import { readCertificateToReplace, signedCertificate } from '../../kube/etcd/external/certificate.ts';
import { signingProbe } from '../../kube/etcd/external/certificate-scripts.ts';
import { account, caFiles, memberFiles } from '../../kube/etcd/external/paths.ts';
import type { Peer } from '../../kube/etcd/external/peers.ts';
import { cappedRenewBelow, type EtcdVars } from '../../kube/etcd/external/vars.ts';
import { type AnyResource, type Context, file, refused } from '../../lib/index.ts';
import { planned } from '../../lib/internal.ts';

interface CertificateInputs {
  readonly peers: readonly Peer<CaState>[];
  /** Whether any etcd host, including this one, has data. */
  readonly hasData: boolean;
  /** In a dry run: whether an earlier host would already have generated the CA. */
  readonly createdByEarlierHost: boolean;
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
  const pem = await obtainCa(context, vars, inputs);
  const restartOn = pem === undefined ? [] : [file(caFiles.certFile, { content: pem })];
  if (restartOn.length > 0) await ensure(...restartOn);
  const sans = [host.name, host.address, 'localhost', '127.0.0.1'];
  const sign = (request: string): Promise<string> =>
    read(signingProbe({ request, sans, usage: 'serverAuth,clientAuth', days: vars.certificateDays }));
  const files = { ...memberFiles, owner: account };
  const replace = await readCertificateToReplace(context, files, vars.forceRenewal);
  const spec = { name: host.name, sans, authority: pem, renewBelow: cappedRenewBelow(vars), replace };
  await ensure(signedCertificate(files, spec, sign));
  return restartOn;
}

/**
 * Ensures that this host has the CA key, and returns the CA certificate. The key comes first, so that an interrupted
 * run does not leave a CA that cannot sign. Returns undefined in a dry run if the CA does not exist yet.
 */
async function obtainCa(context: Context, vars: EtcdVars, inputs: CertificateInputs): Promise<string | undefined> {
  const { host, ensure, read } = context;
  const { peers, hasData, createdByEarlierHost } = inputs;
  const local = await read(etcdCaProbe);
  const decision = decideCa({ name: host.name, local, others: peers, hasData, assumeNoCluster: vars.assumeNoCluster });
  if (decision.action === 'refuse') throw refused(decision.reason, { fix: decision.fix });
  if (decision.action === 'keep') return local.pem;
  if (decision.action === 'copy') {
    const source = peers.find(({ name }) => name === decision.from);
    if (source?.reach === undefined) throw refused('the host with the etcd CA is no longer reachable');
    await ensure(file(caFiles.keyFile, { content: await source.reach.read(caKeyProbe), mode: 0o600 }));
    return source.state?.pem;
  }
  if (createdByEarlierHost) {
    // Report the files that a real run will copy from that host.
    await ensure(
      planned('file', caFiles.keyFile, [{ path: 'file (secret)', to: '0600 root:root' }]),
      planned('file', caFiles.certFile, [{ path: 'file', to: '0644 root:root' }]),
    );
    return undefined;
  }
  await ensure(generatedCa());
  return (await read(etcdCaProbe)).pem;
}
