import { randomBytes } from 'node:crypto';
import { output, type Resource, reveal, type Secret, secret, sh } from '../../lib/index.ts';
import { planned } from '../../lib/internal.ts';
import { type ApiServer, defineKubectl } from '../api/kubectl.ts';
import { oneShot } from '../one-shot.ts';
import { adminConf } from '../paths.ts';
import { buildInitConfig, type Machine, writeTempConfig } from './config.ts';
import type { ClusterSettings } from './settings.ts';

/** Text that contains secrets. It is revealed only when written to a host's stdin. */
export type SecretText = Secret<{ readonly text: string }>;

const tokenPattern = /^([a-z0-9]{6})\.[a-z0-9]{16}$/m;

/** Creates a bootstrap token for one join. Runs on a control-plane node; the token expires after 15 minutes. */
export function bootstrapToken(joining: string): Resource<unknown, Secret<string>> {
  return output(`bootstrap token for ${joining}`, {
    run: sh`kubeadm token create --kubeconfig ${adminConf} --ttl 15m --description ${`konverge: join of ${joining}`}`,
    secret: true,
    parse(stdout) {
      const [token] = tokenPattern.exec(stdout) ?? [];
      if (token === undefined) throw new TypeError('kubeadm token create printed no token');
      return secret(token);
    },
  });
}

/** Generates the 32-byte key that the joining host shares with the node that uploads the certificates. */
export const generateCertificateKey = (): Secret<string> => secret(randomBytes(32).toString('hex'));

interface Upload {
  readonly joining: string;
  readonly via: Machine;
  readonly controlPlanes: readonly Machine[];
  readonly settings: ClusterSettings;
  readonly key: Secret<string>;
}

/** Uploads the cluster's certificates, encrypted with `key`, for the joining control-plane node to download. */
export function uploadCertificates({ joining, via, controlPlanes, settings, key }: Upload): Resource<undefined> {
  const text = buildInitConfig({ settings, machine: via, controlPlanes, certificateKey: reveal(key) });
  // kubeadm uses the key in the file only with --upload-certs, and prints it by default.
  const run = sh`${writeTempConfig('certs')}
kubeadm init phase upload-certs --upload-certs --skip-certificate-key-print --config "$d/config.yaml" >/dev/null </dev/null`;
  const changes = [{ path: 'certificates', to: 'uploaded, encrypted' }];
  // The key is specific to this join, so an earlier upload cannot be reused.
  return oneShot('kubeadm-certs', `certificates for ${joining}`, changes, (host) =>
    host.run(run, { stdin: Buffer.from(text), what: 'kubeadm init phase upload-certs', timeout: 120 }),
  );
}

/** Deletes the bootstrap token and the uploaded certificates. `token` is undefined under `--check`. */
export function revokeJoinCredentials(
  joining: string,
  token: Secret<string> | undefined,
  via: ApiServer,
  withCertificates: boolean,
): Resource<unknown> {
  const id = `revoke the join credentials of ${joining}`;
  const changes = [{ path: 'join credentials', to: 'revoked' }];
  if (token === undefined) return planned('command', id, changes);
  // The token ID is the public half of the token.
  const secrets = [`bootstrap-token-${reveal(token).slice(0, 6)}`, ...(withCertificates ? ['kubeadm-certs'] : [])];
  // kubeadm-certs is owned by a two-hour token whose only purpose is to expire it.
  const ownerToken = sh`$(k -n kube-system get secret kubeadm-certs --ignore-not-found -o 'jsonpath={.metadata.ownerReferences[*].name}')`;
  const run = sh`${defineKubectl(via)}
k -n kube-system delete secret ${secrets} ${withCertificates ? ownerToken : sh``} --ignore-not-found`;
  // No probe is needed: this run created the secrets, and kubectl waits for their deletion. Probes would also delay the
  // other joining hosts, which queue on this node.
  return oneShot('command', id, changes, (host) => host.run(run, { what: id }));
}
