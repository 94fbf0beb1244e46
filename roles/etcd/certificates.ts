import {
  type CaState,
  caProbe,
  createCaScript,
  defaultCaDays,
  etcdCaProbe,
  type KeyPairFiles,
  parseCertificate,
  readCertificateToReplace,
} from '../../kube/etcd/external/certificate.ts';
import { issuedCertificate, memberIdentity } from '../../kube/etcd/external/identities.ts';
import { caFiles } from '../../kube/etcd/external/paths.ts';
import type { Peer } from '../../kube/etcd/external/peers.ts';
import { cappedRenewBelow, type EtcdVars } from '../../kube/etcd/external/vars.ts';
import {
  type AnyResource,
  type Context,
  file,
  type Probe,
  type Resource,
  refused,
  type Secret,
  secret,
  sh,
} from '../../lib/index.ts';
import { planned, rootFile } from '../../lib/internal.ts';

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
  const { host, ensure } = context;
  const pem = await obtainCa(context, vars, inputs);
  const restartOn = pem === undefined ? [] : [file(caFiles.certFile, { ...rootFile, content: pem })];
  if (restartOn.length > 0) await ensure(...restartOn);
  const identity = memberIdentity(host);
  const replace = await readCertificateToReplace(context, identity.files, vars.forceRenewal);
  const lifetime = { days: vars.certificateDays, renewBelow: cappedRenewBelow(vars), replace };
  await ensure(issuedCertificate(identity, { handle: context, pem }, lifetime));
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
    await ensure(file(caFiles.keyFile, { ...rootFile, content: await source.reach.read(caKeyProbe), mode: 0o600 }));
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

const { certFile, keyFile } = caFiles;

export const keyProbe = (path: string): Probe<Secret<string>> => ({
  // Must never fail: the output of a failed probe is displayed, and this output is the key.
  script: sh`cat ${path} 2>/dev/null; exit 0`,
  parse: (out) => secret(out.toString('utf8')),
});

/** Reads the CA's private key to copy it to another etcd host, so that any surviving host can sign. */
export const caKeyProbe: Probe<Secret<string>> = keyProbe(keyFile);

/** Generates an etcd CA on this host. Use it only if no host has that CA yet. */
export function generatedCa(files: KeyPairFiles = caFiles, days = defaultCaDays): Resource<CaState> {
  const change = { path: `generate a CA, valid for ${Math.floor(days / 365)} years` };
  return {
    kind: 'etcd-ca',
    id: files.certFile,
    probe: caProbe(files),
    diff: ({ pem, signs }) => (pem !== undefined && signs ? [] : [change]),
    async apply(host) {
      await host.run(createCaScript(files, days), { what: 'generate the etcd CA' });
    },
  };
}

interface CaSituation {
  readonly name: string;
  readonly local: CaState;
  /** The other etcd hosts. `state` is undefined for an unreachable host. */
  readonly others: readonly { readonly name: string; readonly state: CaState | undefined }[];
  /** Whether any etcd host has data. */
  readonly hasData: boolean;
  readonly assumeNoCluster: readonly string[];
}

type CaDecision =
  | { readonly action: 'keep' | 'generate' }
  | { readonly action: 'copy'; readonly from: string }
  | { readonly action: 'refuse'; readonly reason: string; readonly fix: string };

/** Decides where this host gets the CA. There is one CA, and every etcd host has its certificate and key. */
export function decideCa(situation: CaSituation): CaDecision {
  const { name, local, others } = situation;
  const all = [{ name, state: local }, ...others].flatMap(({ name: host, state }) =>
    state?.pem === undefined ? [] : [{ host, pem: state.pem, signs: state.signs }],
  );
  const [first] = all;
  const different = all.find(({ pem }) => fingerprint(pem) !== fingerprint(first?.pem ?? ''));
  if (first !== undefined && different !== undefined) {
    return {
      action: 'refuse',
      reason: `${first.host} and ${different.host} have different etcd CAs`,
      fix: `remove ${certFile} and its key from the host that is not part of the cluster`,
    };
  }
  if (local.pem !== undefined && local.signs) return { action: 'keep' };
  const holder = all.find(({ signs }) => signs);
  if (holder !== undefined) return { action: 'copy', from: holder.host };
  return decideWithoutKey(situation, first?.host);
}

function decideWithoutKey({ others, hasData, assumeNoCluster }: CaSituation, certificateHolder?: string): CaDecision {
  const unreachable = others.filter(({ name, state }) => state === undefined && !assumeNoCluster.includes(name));
  if (unreachable.length > 0) {
    const names = unreachable.map(({ name }) => name).join(', ');
    return {
      action: 'refuse',
      reason: `no reachable etcd host has the CA and its key, but ${names} is unreachable and may have them`,
      fix: `make ${names} reachable; only if this cluster has never been installed, set etcd.assumeNoCluster: [${names}]`,
    };
  }
  if (certificateHolder === undefined && !hasData) return { action: 'generate' };
  return {
    action: 'refuse',
    reason:
      certificateHolder === undefined
        ? 'etcd data exists, but no host has the CA'
        : `${certificateHolder} has the CA certificate, but no host has its private key`,
    fix: `restore ${certFile} and ${keyFile} from a backup on one etcd host`,
  };
}

const fingerprint = (pem: string): string | undefined => parseCertificate(pem)?.fingerprint256;
