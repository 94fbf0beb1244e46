import { isIPv6 } from 'node:net';
import { z } from 'zod';
import { formatNetwork, parseAddress, parseCidr } from '../core/cidr.ts';
import { trimTrailingSlashes } from '../core/paths.ts';
import { checkDedicatedDirectory } from './system-directories.ts';
import { pattern, text } from './texts.ts';
import { isTimeZone, suggestTimeZone } from './time-zones.ts';

export { pattern } from './texts.ts';

// The vocabulary of settings: each rule of what a value may look like stands here once, for roles and for the cluster's vars.

/** `1.29.6`: release tags without their `v`. A moving name such as `master` would make two runs two clusters. */
export const version = (example: string) =>
  text(
    `'${example}'`,
    (value) => {
      if (/^v\d/.test(value)) return `'${value}' begins with v`;
      return /^\d+\.\d+\.\d+$/.test(value) ? undefined : `'${value}' is no released version`;
    },
    (value) => (/^v\d/.test(value) ? `write '${value.slice(1)}'` : undefined),
  );

export const address = text('192.168.10.11', (value) =>
  parseAddress(value) === undefined ? `'${value}' is no IPv4 address` : undefined,
);

/** An IPv4 network. Host bits are refused: kubeadm accepts them, and `10.96.0.0/8` quietly becomes all of 10.0.0.0/8. */
export const network = text(
  '10.244.0.0/16',
  (value) => {
    const cidr = parseCidr(value);
    if (cidr === undefined) return `'${value}' is no IPv4 network`;
    return cidr.hostBits ? `'${value}' has host bits set` : undefined;
  },
  (value) => {
    const cidr = parseCidr(value);
    if (cidr === undefined) return undefined;
    return `write ${formatNetwork(cidr)} if that is what you mean, else a network of your own such as 10.244.0.0/16`;
  },
);

// RFC 1123, lower case as Kubernetes wants it.
const label = '[a-z0-9](?:[-a-z0-9]*[a-z0-9])?';
const dnsPattern = new RegExp(`^(?=.{1,253}$)${label}(?:\\.${label})*$`);

export const dnsName = text(
  'k8s.example.com',
  (value) => (dnsPattern.test(value) && !/^[\d.]+$/.test(value) ? undefined : `'${value}' is no DNS name`),
  () => 'use lower case letters, digits, - and dots',
);

const isAddressOrName = (value: string): boolean =>
  parseAddress(value) !== undefined || (dnsPattern.test(value) && !/^[\d.]+$/.test(value));

const writeEither = (): string =>
  'write an address such as 192.168.10.11, or a name in lower case letters, digits, - and dots';

export const addressOrName = text(
  '192.168.10.11',
  (value) => (isAddressOrName(value) ? undefined : `'${value}' is neither an IPv4 address nor a DNS name`),
  writeEither,
);

/** What kubeadm takes for a certificate: an address of either kind, or a name that may begin with `*.`, RFC 6125. */
export const certificateName = text(
  'k8s.example.com',
  (value) =>
    isIPv6(value) || isAddressOrName(value) || (value.startsWith('*.') && dnsPattern.test(value.slice(2)))
      ? undefined
      : `'${value}' is neither an address nor a DNS name`,
  writeEither,
);

/** A URL of one of these protocols, without the trailing slash. */
const urlOf = (wished: string, ...protocols: readonly string[]) =>
  text('http://mirror.example.com:3128/path', (value) => {
    // Stands between quotes in TOML, YAML and unit files as it is.
    const url = URL.canParse(value) && !/[\s"'\\]/.test(value) ? new URL(value) : undefined;
    return url !== undefined && protocols.includes(url.protocol) ? undefined : `'${value}' is no ${wished} URL`;
  }).overwrite((value) => trimTrailingSlashes(value));

export const baseUrl = urlOf('http(s)', 'http:', 'https:');

/** Where a package manager finds packages: also `file:/media/dvd`. */
export const packagesUrl = urlOf('http(s) or file:', 'http:', 'https:', 'file:');

/** `registry.k8s.io` or `host:5000/path`: what stands before `/name:tag` of an image. */
export const imagePrefix = text(
  'mirror.example.com:5000/k8s',
  (value) =>
    /^[a-z0-9][-a-z0-9.]*(?::\d+)?(?:\/[a-z0-9][-_.a-z0-9]*)*$/.test(value)
      ? undefined
      : `'${value}' is no image repository`,
  () => 'write host[:port][/path], without https:// and without a trailing slash',
);

/** Of a file, as sha256sum(1) prints it. */
export const isSha256 = (value: string): boolean => /^[0-9a-f]{64}$/.test(value);

export const sha256 = text(
  // Of nothing at all.
  'e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855',
  (value) => (isSha256(value) ? undefined : 'is no sha256: 64 hexadecimal digits in lower case'),
  () => 'take it from the release page of the artifact',
);

export const port = z.int().min(1).max(65_535);

/** Flags of a program, without their dashes. */
export const flags = (value = z.string()) =>
  z.record(pattern(/^[a-z][a-z0-9-]*$/, 'is not a flag without its dashes', 'max-pods'), value).default({});

/** A value that may stand in a unit or a shell line as it is. */
export const plainWord = pattern(/^[\w./:,@=+-]*$/, 'holds more than letters, digits and ./:,@=+-_', 'a-word');

/** Letters, digits and `. _ / -`: such a path needs no quoting anywhere, be it in YAML, TOML or a unit. */
export const absolutePath = pattern(/^\/[\w./-]+$/, 'is no absolute path', '/data/etcd');

/** A folder that a role makes its own: owner, mode and everything in it. */
export const ownFolder = absolutePath.superRefine((value, context) => {
  const message = checkDedicatedDirectory(value);
  if (message === undefined) return;
  context.addIssue({ code: 'custom', message, params: { fix: 'name a folder of its own, such as /data/etcd' } });
});

/** Of a user of the host: useradd(8). */
export const userName = pattern(/^[a-z_][a-z0-9_-]*$/, 'is not a user name', 'root');

/** `docker.io`, `mirror:5000`, or `_default`: a folder of containerd's certs.d. */
export const registryName = pattern(
  /^(?:[a-z0-9][-a-z0-9.]*(?::\d+)?|_default)$/,
  'is not the name of a registry',
  'docker.io',
);

/** `registry.k8s.io/pause:3.9` */
export const taggedImage = pattern(
  /^[a-z0-9][\w.-]*(?::\d+(?=\/))?(?:\/[a-z0-9][\w.-]*)*:\w[\w.-]*(?:@sha256:[0-9a-f]{64})?$/,
  'is not an image with its tag',
  'registry.k8s.io/pause:3.9',
);

/** The kubelet's, unless told otherwise. */
export const containerdNamespace = pattern(
  /^[A-Za-z0-9][A-Za-z0-9._-]*$/,
  'is not a containerd namespace',
  'k8s.io',
).default('k8s.io');
export const cniPlugin = pattern(/^[a-z][a-z0-9-]*$/, 'is not the name of a plugin', 'bridge');
export const kernelModuleName = pattern(
  /^[A-Za-z0-9][A-Za-z0-9_-]*$/,
  'is not the name of a kernel module',
  'br_netfilter',
);

/** `9100/tcp`, `5000-5010/udp` */
export const portRange = pattern(/^\d{1,5}(-\d{1,5})?\/(tcp|udp|sctp)$/, 'is not a port with its protocol', '9100/tcp');

/** Whole seconds. */
export const seconds = z.int().min(1);

/** `Asia/Shanghai`: a name of the IANA time zone database. */
export const timezone = text(
  'Europe/Berlin',
  (value) => (isTimeZone(value) ? undefined : `'${value}' is no time zone`),
  (value) => {
    const right = suggestTimeZone(value);
    return right === undefined ? 'see: timedatectl list-timezones' : `write ${right}`;
  },
);

/** A setting that is said otherwise now: refused, with what to write instead. */
export const movedTo = (instead: string) =>
  z
    .unknown()
    .optional()
    .refine((value) => value === undefined, { error: 'is said otherwise now', params: { fix: `write ${instead}` } })
    .describe(`gone: write ${instead}`);
