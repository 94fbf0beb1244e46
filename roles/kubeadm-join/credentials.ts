import { randomBytes } from 'node:crypto';
import { type Change, output, type Resource, reveal, type Secret, secret, sh, type Writer } from '../../lib/index.ts';
import { planned } from '../../lib/internal.ts';
import {
  type ApiServer,
  adminConf,
  buildInitConfig,
  type ClusterSettings,
  defineKubectl,
  type Machine,
} from '../../lib/kubernetes/internal.ts';

/** A text with secrets in it, opened only on its way to a host’s stdin. */
export type HiddenText = Secret<{ readonly text: string }>;

const tokenPattern = /^([a-z0-9]{6})\.[a-z0-9]{16}$/m;

/** A bootstrap token for one join, minted on a control plane; its out is a Secret. kubeadm lets it die after 15 minutes. */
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

/** 32 random bytes that only the joining host and the control plane that encrypts will know. */
export const certificateKey = (): Secret<string> => secret(randomBytes(32).toString('hex'));

interface Upload {
  readonly joining: string;
  readonly via: Machine;
  readonly controlPlanes: readonly Machine[];
  readonly settings: ClusterSettings;
  readonly key: Secret<string>;
}

/** The cluster’s keys lie in the API, encrypted with `key`, for the joining control plane to fetch. */
export function certificatesUploaded({ joining, via, controlPlanes, settings, key }: Upload): Resource<undefined> {
  const text = buildInitConfig({ settings, machine: via, controlPlanes, certificateKey: reveal(key) });
  // The key in the file is honoured only with --upload-certs, and kubeadm would print it.
  const run = sh`rm -rf /run/konverge-certs.*
d=$(mktemp -d /run/konverge-certs.XXXXXX) || exit 1
trap 'rm -rf "$d"' EXIT
trap 'exit 129' HUP; trap 'exit 130' INT; trap 'exit 143' TERM
cat >"$d/config.yaml" || exit 1
kubeadm init phase upload-certs --upload-certs --skip-certificate-key-print --config "$d/config.yaml" >/dev/null </dev/null`;
  const changes = [{ path: 'certificates', to: 'uploaded, encrypted' }];
  // Encrypted with a key made for this join, so whatever lies there is of no use.
  return doneOnce('kubeadm-certs', `certificates for ${joining}`, changes, (host) =>
    host.run(run, { stdin: Buffer.from(text), what: 'kubeadm init phase upload-certs', timeout: 120 }),
  );
}

/** The token of a join, and the uploaded certificates, are of no use to anybody any more. `token` undefined: not made yet. */
export function revokeJoinCredentials(
  joining: string,
  token: Secret<string> | undefined,
  via: ApiServer,
  withCertificates: boolean,
): Resource<unknown> {
  const id = `join data of ${joining} revoked`;
  const changes = [{ path: 'join data', to: 'revoked' }];
  if (token === undefined) return planned('command', id, changes);
  // The id is the public half of a token.
  const secrets = [`bootstrap-token-${reveal(token).slice(0, 6)}`, ...(withCertificates ? ['kubeadm-certs'] : [])];
  // kubeadm-certs is owned by a token of two hours that exists only to be its clock.
  const clock = sh`$(k -n kube-system get secret kubeadm-certs --ignore-not-found -o 'jsonpath={.metadata.ownerReferences[*].name}')`;
  const run = sh`${defineKubectl(via)}
k -n kube-system delete secret ${secrets} ${withCertificates ? clock : sh``} --ignore-not-found`;
  // Nobody asks before or after: this run has made them, and kubectl waits until they are gone. All who join queue up at this host.
  return doneOnce('command', id, changes, (host) => host.run(run, { what: id }));
}

/** What has no state to ask for: it is done each time, once. */
function doneOnce(
  kind: string,
  id: string,
  changes: readonly Change[],
  work: (host: Writer) => Promise<unknown>,
): Resource<undefined> {
  const self: Resource<undefined> = {
    kind,
    id,
    probe: { script: sh`:`, parse: () => undefined },
    diff: (_state, seen) => (seen.changed(self) ? [] : changes),
    async apply(host) {
      await work(host);
    },
  };
  return self;
}
