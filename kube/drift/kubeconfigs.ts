// Reads and checks the kubeconfigs in /etc/kubernetes. Their keys never leave the host.

import { z } from 'zod';
import { type Change, type Script, sh } from '../../lib/index.ts';
import { shareCertificate } from '../certificates/authorities.ts';
import { parseFirstDocument } from '../control-plane/other-static-pods.ts';
import { caFile, kubeletClientFile } from '../paths.ts';

// Prints the values of known public fields, and replaces all others. A line that is no field becomes invalid YAML.
const withoutSecrets = String.raw`FNR == 1 { print "#file " FILENAME }
/^[ \t\r]*(#|$)|^---/ { next }
/^[ -]*(apiVersion|kind|name|cluster|user|current-context|server|certificate-authority(-data)?|client-certificate|client-key): [^{[]*$/ || /^[ -]*[A-Za-z-]+:[ \r]*$/ { print; next }
match($0, /^[ -]*[A-Za-z-]+: /) { print substr($0, 1, RLENGTH) "hidden"; next }
match($0, /^ *- /) { print substr($0, 1, RLENGTH) "hidden"; next }
{ print "]" }`;

/** Prints those of the kubeconfigs that exist and are not empty. */
export const printKubeconfigs = (paths: readonly string[]): Script => sh`set --
for f in ${paths}; do [ ! -f "$f" ] || set -- "$@" "$f"; done
[ $# -eq 0 ] || awk ${withoutSecrets} "$@"`;

/** Splits the output of `printKubeconfigs` by path. */
export const splitKubeconfigs = (output: string): ReadonlyMap<string, string> =>
  new Map([...output.matchAll(/^#file (.+)\n((?:(?!#).*\n)*)/gm)].map(([, path = '', text = '']) => [path, text]));

const name = z.string();
const clusterSchema = z.looseObject({ server: z.string(), 'certificate-authority-data': z.string().optional() });
const userSchema = z.record(z.string(), z.unknown());
const kubeconfigSchema = z.object({
  apiVersion: z.literal('v1'),
  kind: z.literal('Config'),
  clusters: z.array(z.object({ name, cluster: clusterSchema })),
  users: z.array(z.object({ name, user: userSchema })),
  contexts: z.array(z.object({ name, context: z.object({ cluster: name, user: name }) })),
  'current-context': name,
});

interface Login {
  readonly cluster: z.output<typeof clusterSchema>;
  readonly user: z.output<typeof userSchema>;
}

/** Returns the cluster and the user of the current context, or undefined if there are none. */
export function parseLogin(text: string): Login | undefined {
  const config = kubeconfigSchema.safeParse(parseFirstDocument(text)).data;
  const context = config?.contexts.find((entry) => entry.name === config['current-context'])?.context;
  const cluster = config?.clusters.find((entry) => entry.name === context?.cluster)?.cluster;
  const user = config?.users.find((entry) => entry.name === context?.user)?.user;
  return cluster && user && { cluster, user };
}

export interface ExpectedLogin {
  /** The server that a repair writes, followed by the others that kubeadm may have written. */
  readonly servers: readonly [string, ...string[]];
  /** The content of ca.crt. */
  readonly ca: string;
  readonly isKubelet: boolean;
}

export const rotatedLogin = { 'client-certificate': kubeletClientFile, 'client-key': kubeletClientFile };
const embeddedLogin = { 'client-certificate-data': 'hidden', 'client-key-data': 'hidden' };

/** Compares what takes effect. The names in a kubeconfig differ between init, join and the kubelet's bootstrap. */
export function listKubeconfigChanges(text: string | undefined, expected: ExpectedLogin): readonly Change[] {
  if (text === undefined) return [{ path: 'create' }];
  const login = parseLogin(text);
  if (login === undefined) return [{ path: 'content', from: 'invalid', to: 'regenerated' }];
  const { server, 'certificate-authority-data': ca = '', 'certificate-authority': caPath, ...added } = login.cluster;
  const hasCa = caPath === caFile || shareCertificate(Buffer.from(ca, 'base64').toString('utf8'), expected.ca);
  const user: Login['user'] = expected.isKubelet ? rotatedLogin : embeddedLogin;
  return [
    ...(expected.servers.includes(server) ? [] : [{ path: 'server', from: server, to: expected.servers[0] }]),
    ...(hasCa ? [] : [{ path: 'certificate-authority-data', to: `that of ${caFile}` }]),
    ...Object.keys(added).map((path) => ({ path, from: 'set' })),
    ...Object.keys({ ...login.user, ...user })
      .filter((key) => login.user[key] !== user[key])
      .map((path) => (path in user ? { path, to: 'regenerated' } : { path, from: 'set' })),
  ];
}
