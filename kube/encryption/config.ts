// The file format: https://kubernetes.io/docs/reference/config-api/apiserver-config.v1/

import { randomBytes } from 'node:crypto';
import { reveal, type Secret, secret } from '../../lib/index.ts';
import { composedSecret } from '../../lib/internal.ts';

/** The provider that stores a Secret as it is. */
export const identity = 'identity';

/** Key names and `identity`. An API server writes with the first, and can read with all. */
export type Providers = readonly string[];

/** The base64 value of each key, by name. */
export type Keys = ReadonlyMap<string, Secret<string>>;

export interface EncryptionConfig {
  readonly providers: Providers;
  readonly keys: Keys;
}

const hasTime = (name: string): boolean => parseKeyTime(name) !== undefined;

/** Returns the keys among the providers, newest first. The key of an adopted cluster has no time, and is the oldest. */
export const listKeyNames = (providers: Iterable<string>): Providers =>
  [...new Set(providers)]
    .filter((name) => name !== identity)
    .toSorted((a, b) => Number(hasTime(a)) - Number(hasTime(b)) || (a < b ? -1 : 1))
    .toReversed();

/** Orders the providers so that the same set gives the same file on every node. */
export function orderProviders(writer: string, providers: Providers): Providers {
  const readers = [...listKeyNames(providers), ...(providers.includes(identity) ? [identity] : [])];
  return [writer, ...readers.filter((name) => name !== writer)];
}

/** Returns the time in a name such as `key-20261219T183012Z-1a2b`, or undefined if it has none. */
export function parseKeyTime(name: string): Date | undefined {
  const time = new Date(name.replace(/^key-(\d{4})(\d\d)(\d\dT\d\d)(\d\d)(\d\dZ)-\w+$|^.*$/, '$1-$2-$3:$4:$5'));
  return Number.isNaN(time.getTime()) ? undefined : time;
}

/** Generates a key whose name sorts after the existing ones, also if the clock has been set back. */
export function generateKey(existing: Providers, now = new Date()): readonly [name: string, value: Secret<string>] {
  const time = Math.max(now.getTime(), ...existing.map((name) => (parseKeyTime(name)?.getTime() ?? 0) + 1000));
  const stamp = new Date(time).toISOString().replaceAll(/[-:]|\.\d+/g, '');
  return [`key-${stamp}-${randomBytes(2).toString('hex')}`, secret(randomBytes(32).toString('base64'))];
}

const header = `# Managed by konverge. Secrets in etcd cannot be read without these keys.
apiVersion: apiserver.config.k8s.io/v1
kind: EncryptionConfiguration
resources:
  - resources: [secrets]
    providers:
`;

/** Do not change the text: `parseConfig` recognizes the files on hosts and in backups by it. */
export function formatConfig({ providers, keys }: EncryptionConfig): Secret<string> {
  const entries = providers
    .filter((name) => name !== identity)
    .map((name) => {
      const value = keys.get(name);
      if (value === undefined) throw new TypeError(`the value of the key ${name} is unknown`);
      return `            - name: ${name}\n              secret: ${reveal(value)}\n`;
    });
  const secretbox = entries.length === 0 ? '' : `      - secretbox:\n          keys:\n${entries.join('')}`;
  const plain = providers.includes(identity) ? '      - identity: {}\n' : '';
  return composedSecret(header + (providers[0] === identity ? plain + secretbox : secretbox + plain));
}

/** Returns undefined unless the text is exactly what `formatConfig` writes, so that no manual edit is overwritten. */
export function parseConfig(text: string): EncryptionConfig | undefined {
  const entries = [
    ...text.matchAll(
      /- identity: |- name: (key-\d{8}T\d{6}Z-\w{4}|(?!key-\d{8}T)[A-Za-z][A-Za-z\d-]*)\n {14}secret: ([\w+/]{43}=)\n/g,
    ),
  ];
  const config = {
    providers: entries.map(([, name]) => name ?? identity),
    keys: new Map(entries.flatMap(([, name, value]) => (name && value ? [[name, secret(value)] as const] : []))),
  };
  return entries.length > 0 && reveal(formatConfig(config)) === text ? config : undefined;
}

/** kubeadm mounts its PKI directory into the API server, a backup contains it, and a reset deletes it. */
export const encryptionFile = '/etc/kubernetes/pki/konverge-encryption.yaml';

export const encryptionFlag = 'encryption-provider-config';

/** The API server checks the file once a minute, so a change of keys needs no restart. */
export const encryptionFlags: Readonly<Record<string, string>> = {
  [encryptionFlag]: encryptionFile,
  [`${encryptionFlag}-automatic-reload`]: 'true',
};

/** Whether these flags of the API server select konverge's keys. */
export const hasEncryptionFlags = (flags: Readonly<Record<string, string>>): boolean =>
  flags[encryptionFlag] === encryptionFile;

/** Returns the encryption configuration that an API server's manifest names, if any. */
export const findEncryptionPath = (manifest: string): string | undefined =>
  /^ *- ["']?--encryption-provider-config=([^"'\n]+)/m.exec(manifest)?.[1];
