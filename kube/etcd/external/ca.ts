import { type Probe, type Resource, type Secret, secret, sh } from '../../../lib/index.ts';
import { sections } from '../../../lib/internal.ts';
import { keyPairSections, parseCertificate } from './certificate.ts';
import { createCaScript } from './certificate-scripts.ts';
import { caFiles } from './paths.ts';

/** The state of the etcd CA on one host. */
export interface CaState {
  /** The CA certificate in PEM format, or undefined if there is none. */
  readonly pem: string | undefined;
  /** Whether the host has the matching private key and can therefore sign. */
  readonly signs: boolean;
}

const { certFile, keyFile } = caFiles;

export const etcdCaProbe: Probe<CaState> = sections('etcd-ca', keyPairSections(certFile, keyFile), (output) => ({
  pem: parseCertificate(output('certificate'))?.toString(),
  signs: output('keyFits') !== '',
}));

/** Reads the CA's private key to copy it to another etcd host, so that any surviving host can sign. */
export const caKeyProbe: Probe<Secret<string>> = {
  // Must never fail: the output of a failed probe is displayed, and this output is the key.
  script: sh`cat ${keyFile} 2>/dev/null; exit 0`,
  parse: (out) => secret(out.toString('utf8')),
};

/** Generates the etcd CA on this host. Use it only if no host has a CA yet. */
export function generatedCa(): Resource<CaState> {
  return {
    kind: 'etcd-ca',
    id: certFile,
    probe: etcdCaProbe,
    diff: ({ pem, signs }) => (pem !== undefined && signs ? [] : [{ path: 'generate a CA, valid for 10 years' }]),
    async apply(host) {
      await host.run(createCaScript(caFiles), { what: 'generate the etcd CA' });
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
      fix: `make ${names} reachable, or, if you are sure that it has no etcd, set etcd.assumeNoCluster: [${names}]`,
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
