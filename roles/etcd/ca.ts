import type { X509Certificate } from 'node:crypto';
import { type Probe, type Resource, type Secret, secret, sh } from '../../lib/index.ts';
import { parseCertificate } from './certificate.ts';
import { createCaScript } from './certificate-scripts.ts';
import { caFiles } from './paths.ts';

/** What an etcd host has of the CA. */
export interface CaState {
  /** PEM of its certificate; undefined = none */
  readonly pem: string | undefined;
  /** the private key of that certificate is there: this host can sign */
  readonly signs: boolean;
}

const { certFile, keyFile } = caFiles;

export const etcdCaProbe: Probe<CaState> = {
  script: sh`[ -s ${certFile} ] || exit 0
key=$(openssl pkey -in ${keyFile} -pubout 2>/dev/null) && [ "$key" = "$(openssl x509 -in ${certFile} -noout -pubkey 2>/dev/null)" ] &&
  echo signs
cat ${certFile}`,
  parse(out) {
    const text = out.toString('utf8');
    return { pem: parseCertificate(text)?.toString(), signs: /^signs$/m.test(text) };
  },
};

/** The CA's private key, for another etcd host: whichever of them is lost, the others can still sign. */
export const caKeyProbe: Probe<Secret<string>> = {
  // Whatever it prints is the key, so it never fails: what a failing probe prints is shown.
  script: sh`cat ${keyFile} 2>/dev/null; exit 0`,
  parse: (out) => secret(out.toString('utf8')),
};

/** This host has a CA for etcd. Only for one that nobody has a CA of yet. */
export function generatedCa(): Resource<CaState> {
  return {
    kind: 'etcd-ca',
    id: certFile,
    probe: etcdCaProbe,
    diff: ({ pem, signs }) => (pem !== undefined && signs ? [] : [{ path: 'CA', to: 'made here, for ten years' }]),
    async apply(host) {
      await host.run(createCaScript(caFiles), { what: 'make the CA of etcd' });
    },
  };
}

export interface CaSituation {
  readonly name: string;
  readonly own: CaState;
  /** the other etcd hosts; no state = cannot be reached */
  readonly others: readonly { readonly name: string; readonly state: CaState | undefined }[];
  /** any etcd host holds data */
  readonly data: boolean;
  readonly assumeNoCluster: readonly string[];
}

export type CaDecision =
  | { readonly act: 'keep' | 'make' }
  | { readonly act: 'copy'; readonly from: string }
  | { readonly act: 'refuse'; readonly why: string; readonly fix: string };

/** Where this host’s CA comes from. Pure. There is one CA, and every etcd host has all of it. */
export function decideCa({ name, own, others, data, assumeNoCluster }: CaSituation): CaDecision {
  const all = [{ name, state: own }, ...others].flatMap(({ name: host, state }) =>
    state?.pem === undefined ? [] : [{ host, pem: state.pem, signs: state.signs }],
  );
  const [first] = all;
  const stranger = all.find(({ pem }) => fingerprint(pem) !== fingerprint(first?.pem ?? ''));
  if (first !== undefined && stranger !== undefined) {
    return {
      act: 'refuse',
      why: `${first.host} and ${stranger.host} have two different CAs for etcd`,
      fix: `remove ${certFile} and its key from the host that is not part of the cluster`,
    };
  }
  if (own.pem !== undefined && own.signs) return { act: 'keep' };
  const holder = all.find(({ signs }) => signs);
  if (holder !== undefined) return { act: 'copy', from: holder.host };
  return withoutHolder(first?.host, others, data, assumeNoCluster);
}

function withoutHolder(
  known: string | undefined,
  others: CaSituation['others'],
  data: boolean,
  assumeNoCluster: readonly string[],
): CaDecision {
  const silent = others.filter(({ name, state }) => state === undefined && !assumeNoCluster.includes(name));
  if (silent.length > 0) {
    const names = silent.map(({ name }) => name).join(', ');
    return {
      act: 'refuse',
      why: `no reachable etcd host has the CA and its key, but ${names} cannot be reached and may`,
      fix: `bring ${names} back; if you know that there is no etcd on it, say so: etcd.assumeNoCluster: [${names}]`,
    };
  }
  if (known === undefined && !data) return { act: 'make' };
  return {
    act: 'refuse',
    why: known === undefined ? 'there is etcd data, but no CA' : `${known} has the CA, but nobody has its private key`,
    fix: `put ${certFile} and ${keyFile} back on one etcd host, from a backup`,
  };
}

const fingerprint = (pem: string): X509Certificate['fingerprint256'] | undefined =>
  parseCertificate(pem)?.fingerprint256;
