// The CAs of a cluster: their files, those that the operator supplies, and the ConfigMaps that publish them.

import { z } from 'zod';
import type { AnyResource, Context, Probe, Script } from '../../lib/index.ts';
import { command, file, lines, secretString, sh, waitFor } from '../../lib/index.ts';
import { named, rootFile } from '../../lib/internal.ts';
import { configMapEntry } from '../api/component-config.ts';
import type { ApiServer } from '../api/kubectl.ts';
import { apiProbe, defineKubectl } from '../api/kubectl.ts';
import { fileExistsProbe, fileTextProbe } from '../api/record.ts';
import type { ClusterSettings } from '../kubeadm/settings.ts';
import { etcdTopology } from '../kubeadm/settings.ts';
import { apiServerCertFile, caFile, pkiDir } from '../paths.ts';
import { findCertificates } from './pem.ts';

const authority = z.strictObject({
  certificate: z.string().describe('PEM certificate of the CA, followed by those of its issuers'),
  key: secretString().describe('unencrypted PEM private key of the CA, RSA or ECDSA'),
});

export const suppliedAuthorities = z
  .strictObject({ kubernetes: authority, frontProxy: authority, etcd: authority })
  .partial()
  .optional()
  .describe('CAs for a new cluster and for rotate-ca; default: generated');

export type Authority = z.output<typeof authority>;
export type Authorities = z.output<typeof suppliedAuthorities>;

export const authorityNames = ['kubernetes', 'frontProxy', 'etcd'] as const;

/** The path of each CA in the pki directory, without .crt or .key. */
export const authorityPaths = { kubernetes: 'ca', frontProxy: 'front-proxy-ca', etcd: 'etcd/ca' } as const;

/** Lists the certificates in a PEM text, each with a final newline. */
export const splitCertificates = (text: string): readonly string[] =>
  findCertificates(text).map((pem) => `${pem.replaceAll(/\s+/g, (space) => (space.includes('\n') ? '\n' : space))}\n`);

export const shareCertificate = (a: string, b: string): boolean =>
  splitCertificates(a).some((pem) => splitCertificates(b).includes(pem));

/**
 * Writes the supplied CAs to a pki directory, without their issuers. Otherwise every certificate under the same root would
 * authenticate to the cluster.
 */
export const authorityFiles = (folder: string, authorities: Authorities): readonly AnyResource[] =>
  authorityNames.flatMap((name) => {
    const supplied = authorities?.[name];
    if (supplied === undefined) return [];
    const path = `${folder}/${authorityPaths[name]}`;
    return [
      file(`${path}.key`, { ...rootFile, content: supplied.key, mode: 0o600 }),
      file(`${path}.crt`, { ...rootFile, content: splitCertificates(supplied.certificate)[0] ?? '' }),
    ];
  });

/** An external etcd has a CA of its own. */
export const usedAuthorities = (authorities: Authorities, settings: ClusterSettings): Authorities =>
  etcdTopology(settings) === 'stacked' ? authorities : { ...authorities, etcd: undefined };

/** A supplied Kubernetes CA with its issuers. The API server sends them, for clients that know only the root. */
export const chainName = 'ca-chain.pem';
const chainPath = `${pkiDir}/${chainName}`;

export const chainFile = (folder: string, certificate: string): AnyResource =>
  file(`${folder}/${chainName}`, { ...rootFile, content: splitCertificates(certificate).join('') });

const printServedChain = sh`{ sed '/END CERTIFICATE/q' ${apiServerCertFile} && cat ${chainPath}; }`;
const servesChain = sh`[ ! -f ${chainPath} ] || [ "$(${printServedChain})" = "$(cat ${apiServerCertFile})" ]`;

/**
 * Must follow each kubeadm command that issues the API server's certificate. The API server reloads the file. Its time is
 * kept, because a newer one would make `renew` restart the API server.
 */
export const appendChain: Script = sh`${servesChain} || {
  cp -a ${apiServerCertFile} ${apiServerCertFile}.part && ${printServedChain} >${apiServerCertFile}.part &&
    touch -r ${apiServerCertFile} ${apiServerCertFile}.part && mv -f ${apiServerCertFile}.part ${apiServerCertFile}
}`;

export const hasChainProbe: Probe<boolean> = {
  ...fileExistsProbe(chainPath),
  script: named('has-chain', fileExistsProbe(chainPath).script),
};

export const servedChain: AnyResource = command('certificate chain of kube-apiserver', {
  what: `append ${chainName} to its certificate`,
  unless: servesChain,
  run: appendChain,
});

/** Every Kubernetes CA that the cluster has had, from its first rotation on. `restore` recognizes older backups by it. */
export const caHistoryFile = `${pkiDir}/ca-history.pem`;

/**
 * Gives the ConfigMaps the CAs of this control-plane node. Joining nodes read cluster-info. Aggregated API servers read
 * the other one, in which the API servers keep every earlier CA until it expires.
 */
export async function publishAuthorities({ read, ensure }: Context, api: ApiServer): Promise<void> {
  const ca = await read(fileTextProbe(caFile));
  const proxyCa = await read(fileTextProbe(`${pkiDir}/${authorityPaths.frontProxy}.crt`));
  const info = await read(
    apiProbe(
      'cluster-info',
      api,
      sh`k -n kube-public get configmap cluster-info -o 'jsonpath={.data.kubeconfig}'`,
      String,
    ),
  );
  await ensure(
    configMapEntry(
      'cluster-info',
      'kubeconfig',
      info.replace(/(?<=certificate-authority-data: ).*/, btoa(ca)),
      api,
      'kube-public',
    ),
  );
  for (const [key, pem] of Object.entries({ 'client-ca-file': ca, 'requestheader-client-ca-file': proxyCa }))
    await ensure(configMapEntry('extension-apiserver-authentication', key, pem, api));
  // After a restore, pods must not start before kube-controller-manager has updated their copy.
  await ensure(
    waitFor('kube-root-ca.crt has the current CA', {
      until: lines(
        defineKubectl(api),
        sh`case $(k -n kube-system get configmap kube-root-ca.crt -o 'jsonpath={.data.ca\.crt}') in *"$(cat ${caFile})"*) ;; *) false ;; esac`,
      ),
      seconds: 180,
      fix: 'check the logs of kube-controller-manager, then run again',
    }),
  );
}
