import { z } from 'zod';
import { ipFamily, parseNetwork } from '../core/ip.ts';
import { trimTrailingSlashes } from '../core/paths.ts';
import { registerUrlPassword } from '../core/secret.ts';
import { encodeUrlCredentials } from '../core/url-credentials.ts';
import { findNetworkProblem } from './networks.ts';
import { checkDedicatedDirectory } from './system-directories.ts';
import { isTimeZone, suggestTimeZone } from './time-zones.ts';

// Schemas for common setting values, shared by the vars of roles and of the cluster.

/**
 * A string schema that `problem` validates. The error shows `fix`, or else the example. Both callbacks may quote the
 * value, so the issue is marked `repeats` to keep it away from secrets.
 */
function text(
  example: string,
  problem: (value: string) => string | undefined,
  fix: (value: string) => string | undefined = () => undefined,
) {
  return z
    .string()
    .superRefine((value, context) => {
      const message = problem(value);
      if (message === undefined) return;
      context.addIssue({ code: 'custom', message, params: { fix: fix(value), repeats: true } });
    })
    .meta({ examples: [example] });
}

/** A string that matches `form`, with an error message and an example. Editors get both from the JSON Schema. */
export const pattern = (form: RegExp, message: string, example: string) =>
  z
    .string()
    .regex(form, message)
    .meta({ examples: [example] });

/** A release version without the `v`, such as `1.29.6`. Branch names are rejected because they are not reproducible. */
export const version = (example: string) =>
  text(
    `'${example}'`,
    (value) => {
      if (/^v\d/.test(value)) return `'${value}' must not start with v`;
      return /^\d+\.\d+\.\d+$/.test(value) ? undefined : `'${value}' is not a release version`;
    },
    (value) => (/^v\d/.test(value) ? `write '${value.slice(1)}'` : undefined),
  );

export const address = text('192.168.10.11', (value) =>
  ipFamily(value) === 'IPv4' ? undefined : `'${value}' is not a valid IPv4 address`,
);

const isIpv4Network = (value: string): boolean => parseNetwork(value)?.family === 'IPv4';

/** An IPv4 network without host bits. */
export const network = text(
  '10.244.0.0/16',
  (value) => (isIpv4Network(value) ? findNetworkProblem(value)?.message : `'${value}' is not a valid IPv4 network`),
  (value) => (isIpv4Network(value) ? findNetworkProblem(value)?.fix : undefined),
);

// RFC 1123, in lower case as Kubernetes requires.
const label = '[a-z0-9](?:[-a-z0-9]*[a-z0-9])?';
const dnsPattern = new RegExp(`^(?=.{1,253}$)${label}(?:\\.${label})*$`);

const isDnsName = (value: string): boolean => dnsPattern.test(value) && !/^[\d.]+$/.test(value);

export const dnsName = text(
  'k8s.example.com',
  (value) => (isDnsName(value) ? undefined : `'${value}' is not a valid DNS name`),
  () => 'use lower case letters, digits, - and dots',
);

const isAddressOrName = (value: string): boolean => ipFamily(value) === 'IPv4' || isDnsName(value);

const addressOrNameFix = (): string =>
  'write an address such as 192.168.10.11, or a name in lower case letters, digits, - and dots';

export const addressOrName = text(
  '192.168.10.11',
  (value) => (isAddressOrName(value) ? undefined : `'${value}' is neither an IPv4 address nor a DNS name`),
  addressOrNameFix,
);

/** A certificate SAN for kubeadm: an IPv4 or IPv6 address, or a DNS name that may start with `*.` (RFC 6125). */
export const certificateName = text(
  'k8s.example.com',
  (value) =>
    ipFamily(value) === 'IPv6' || isAddressOrName(value) || (value.startsWith('*.') && dnsPattern.test(value.slice(2)))
      ? undefined
      : `'${value}' is neither an address nor a DNS name`,
  addressOrNameFix,
);

/** A URL with one of these protocols. Trailing slashes are removed, and credentials are percent-encoded and masked. */
const urlSchema = (description: string, ...protocols: readonly string[]) =>
  text(
    'http://mirror.example.com:3128/path',
    (value) => {
      // The value is written unescaped between quotes in TOML, YAML and unit files.
      const url = URL.canParse(value) && !/[\s"'\\]/.test(value) ? new URL(value) : undefined;
      if (url !== undefined && protocols.includes(url.protocol)) return undefined;
      // In an invalid URL, anything before an `@` may be a password.
      return `'${value.replace(/^(\w+:\/\/)?.*@/s, '$1•••••@')}' is not a valid ${description} URL`;
    },
    (value) =>
      value.includes('@')
        ? 'write http://USER:PASSWORD@HOST, and percent-encode / ? # \\, quotes and spaces in the password: # is %23'
        : undefined,
  ).overwrite((value) => {
    registerUrlPassword(value);
    return encodeUrlCredentials(trimTrailingSlashes(value));
  });

export const baseUrl = urlSchema('http(s)', 'http:', 'https:');

/** A package repository URL, which may also be local: `file:/media/dvd`. */
export const packagesUrl = urlSchema('http(s) or file:', 'http:', 'https:', 'file:');

/** The part of an image reference before `/name:tag`, such as `registry.k8s.io` or `host:5000/path`. */
export const imagePrefix = text(
  'mirror.example.com:5000/k8s',
  (value) =>
    /^[a-z0-9][-a-z0-9.]*(?::\d+)?(?:\/[a-z0-9][-_.a-z0-9]*)*$/.test(value)
      ? undefined
      : `'${value}' is not a valid image repository`,
  () => 'write host[:port][/path], without https:// and without a trailing slash',
);

/** Whether `value` is a checksum as sha256sum(1) prints it. */
export const isSha256 = (value: string): boolean => /^[0-9a-f]{64}$/.test(value);

export const sha256 = text(
  // The checksum of empty input.
  'e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855',
  (value) => (isSha256(value) ? undefined : 'is not a valid sha256 checksum (64 lower-case hexadecimal digits)'),
  () => 'copy it from the release page of the artifact',
);

export const port = z.int().min(1).max(65_535);

/** Command-line flags, keyed by name without the leading dashes. */
export const flags = (value = z.string()) =>
  z
    .record(
      pattern(
        /^[a-z][a-z0-9-]*$/,
        'is not a flag name with hyphens between its words and no leading dashes',
        'max-pods',
      ),
      value,
    )
    .default({});

/** A value that needs no quoting in a unit file or a shell command. */
export const plainWord = pattern(/^[\w./:,@=+-]*$/, 'may contain only letters, digits and ./:,@=+-_', 'a-word');

/** An absolute path of letters, digits and `. _ / -`, which needs no quoting in YAML, TOML or unit files. */
export const absolutePath = pattern(/^\/[\w./-]+$/, 'is not a valid absolute path', '/data/etcd');

/** A directory whose owner, mode and contents a role manages. */
export const ownFolder = absolutePath.superRefine((value, context) => {
  const message = checkDedicatedDirectory(value);
  if (message === undefined) return;
  context.addIssue({ code: 'custom', message, params: { fix: 'use a dedicated directory, such as /data/etcd' } });
});

/** A user name on a host, as in useradd(8). */
export const userName = pattern(/^[a-z_][a-z0-9_-]*$/, 'is not a valid user name', 'root');

/** A directory name in containerd's certs.d: `docker.io`, `mirror:5000` or `_default`. */
export const registryName = pattern(
  /^(?:[a-z0-9][-a-z0-9.]*(?::\d+)?|_default)$/,
  'is not a valid registry name',
  'docker.io',
);

/** `registry.k8s.io/pause:3.9` */
export const taggedImage = pattern(
  /^[a-z0-9][\w.-]*(?::\d+(?=\/))?(?:\/[a-z0-9][\w.-]*)*:\w[\w.-]*(?:@sha256:[0-9a-f]{64})?$/,
  'is not an image reference with a tag',
  'registry.k8s.io/pause:3.9',
);

/** Defaults to the namespace that the kubelet uses. */
export const containerdNamespace = pattern(
  /^[A-Za-z0-9][A-Za-z0-9._-]*$/,
  'is not a valid containerd namespace',
  'k8s.io',
).default('k8s.io');
export const cniPlugin = pattern(/^[a-z][a-z0-9-]*$/, 'is not a valid plugin name', 'bridge');
export const kernelModuleName = pattern(
  /^[A-Za-z0-9][A-Za-z0-9_-]*$/,
  'is not a valid kernel module name',
  'br_netfilter',
);

/** `9100/tcp`, `5000-5010/udp` */
export const portRange = pattern(
  /^\d{1,5}(-\d{1,5})?\/(tcp|udp|sctp)$/,
  'is not a port or port range with a protocol',
  '9100/tcp',
);

/** Whole seconds. */
export const seconds = z.int().min(1);

/** A name from the IANA time zone database, such as `Asia/Shanghai`. */
export const timezone = text(
  'Europe/Berlin',
  (value) => (isTimeZone(value) ? undefined : `'${value}' is not a valid time zone`),
  (value) => {
    const suggestion = suggestTimeZone(value);
    return suggestion === undefined ? 'choose one from `timedatectl list-timezones`' : `write ${suggestion}`;
  },
);
