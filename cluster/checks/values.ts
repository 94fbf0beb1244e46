import type { Problem } from '../../lib/index.ts';
import { getAtPath } from '../../lib/internal.ts';
import { listReleasePlugins } from '../../roles/cni-plugins/vars.ts';
import type { ClusterVars } from '../schema/index.ts';
import { pluginName } from '../schema/plugin-name.ts';
import { isCalendarEvent } from './calendar.ts';
import { checkEach } from './check-each.ts';
import { at, error, note } from './findings.ts';
import {
  asNote,
  between,
  cidr,
  each,
  listOf,
  matching,
  oneOf,
  type Rule,
  type Rules,
  satisfying,
  toText,
} from './rules.ts';
import { checkSysctlValues } from './sysctl-values.ts';
import type { ClusterCheck } from './topology.ts';

// Rules of the programs that receive a var, beyond what its schema checks.

const portRange = satisfying(
  (text) => {
    const [, low, high = low] = /^(\d+)(?:-(\d+))?/.exec(text) ?? [];
    return Number(low) >= 1 && Number(low) <= Number(high) && Number(high) <= 65_535;
  },
  'a valid port or range',
  'use ports from 1 to 65535, the lower one first',
);

// The grammar of references in github.com/distribution/reference. A first part with a dot or a port is the registry.
const imagePath = /^(?:[^/]*[.:][^/]*\/)?[a-z0-9]+(?:(?:[._/]|__|-+)[a-z0-9]+)*$/;
const imageTag = /^\w[\w.-]{0,127}(?:@sha256:[0-9a-f]{64})?$/;
const tag = matching(imageTag, 'an image tag', 'write only the part after the colon, such as v1.12.1');

const image: Rule = (value) => {
  const [, name = '', rest = ''] = /^([^@]*):([^:@]*(?:@.*)?)$/.exec(toText(value)) ?? [];
  return (
    matching(imagePath, 'an image name', 'use lower-case letters and digits, separated by . _ - or /')(name) ??
    tag(rest)
  );
};

const resolvableName = satisfying(
  (text) => text.split('.').every((label) => label.length <= 63),
  'a name that resolvers accept',
  'use at most 63 characters between two dots',
);

const bech32 = 'qpzry9x8gf2tvdw0s3jn54khce6mua7l';
const bech32Generator = [0x3b6a57b2, 0x26508e6d, 0x1ea119fa, 0x3d4233dd, 0x2a1462b3];

/** Verifies the checksum of an age public key, which is Bech32 (BIP 173). The age library loads only asynchronously. */
function hasBech32Checksum(text: string): boolean {
  const separator = text.lastIndexOf('1');
  const prefix = [...Buffer.from(text.slice(0, separator))];
  const data = [...Buffer.from(text.slice(separator + 1))].map((code) => bech32.indexOf(String.fromCodePoint(code)));
  const values = [...prefix.map((code) => code >> 5), 0, ...prefix.map((code) => code & 31), ...data];
  const step = (sum: number, value: number): number =>
    bech32Generator.reduce(
      (next, term, bit) => ((sum >> (25 + bit)) & 1 ? next ^ term : next),
      ((sum & 0x1ffffff) << 5) ^ value,
    );
  return !data.includes(-1) && values.reduce(step, 1) === 1;
}

const autodetection: Rule = (value) =>
  toText(value).startsWith('cidr=')
    ? listOf(cidr)(toText(value).slice('cidr='.length).replaceAll(' ', ''))
    : matching(
        /^(?:first-found$|kubernetes-internal-ip$|(?:can-reach|interface|skip-interface)=.)/,
        'a method of Calico',
        'use kubernetes-internal-ip, first-found, interface=REGEX, skip-interface=REGEX, can-reach=HOST or cidr=NETWORK',
      )(value);

/** Packages that the roles replace or refuse. */
const managedPackages =
  /^(?:containerd(?:\.io)?|runc|docker(?:\.io|-ce)|kubelet|kubeadm|kubectl|ntp|ntpsec|systemd-timesyncd)$/;

const packageName: Rule = (value) =>
  managedPackages.test(toText(value))
    ? note(`${toText(value)} conflicts with what konverge installs on a node`, 'remove it')
    : matching(/^[A-Za-z0-9][\w+.-]*$/, 'a package name', 'write one name per item, without a version')(value);

/** The names in kubeadm's `[ERROR Name]`, which it compares in lower case. */
const preflightCheck = new RegExp(
  `^(?:(?:Service|Port|DirAvailable|FileAvailable|FileContent|FileExisting)-\\S+|${`NumCPU Mem Swap SystemVerification CRI
    IsPrivilegedUser Hostname KubeletVersion KubernetesVersion ImagePull Firewalld HTTPProxy HTTPProxyCIDR
    ExternalEtcd\\w+ ContainerRuntimeVersion CreateJob ControlPlaneNodesReady StaticPodManifest CoreDNS\\w+`.replaceAll(
    /\s+/g,
    '|',
  )})$`,
  'i',
);

const calendarEvent = satisfying(
  isCalendarEvent,
  'a systemd calendar event',
  "write '01:30', 'Mon..Fri 04:00' or daily, not a crontab line; `systemd-analyze calendar` tests it",
);

/** The rules by var. The rule of a list applies to each item. */
const rules: Rules = {
  ...each('cluster.dnsDomain cluster.endpoint.name chrony.servers chrony.pools', resolvableName),
  'cluster.certSANs': asNote(resolvableName),
  ...each('firewalld.extra network.manifest.ports', portRange),
  'network.manifest.url': matching(
    /^(?:https?|file):\/\//,
    'an http, https or file URL',
    'use the URL of the raw file',
  ),
  'images.extra': image,
  ...each('kubeadm.coreDnsImage.imageTag kubeadm.etcdImage.imageTag', (value: unknown) =>
    value === '' ? undefined : tag(value),
  ),
  'kubeadm.ignorePreflightErrors': asNote(
    matching(preflightCheck, 'a check of kubeadm that konverge knows', 'write the name in [ERROR Name], one per item'),
  ),
  'packages.extra': packageName,
  // dev_valid_name in the kernel, without the characters that keepalived.conf interprets.
  'keepalived.interface': matching(
    /^[^\s/:"!#${}]{1,15}$/,
    'the name of an interface',
    'write a name that `ip link` lists',
  ),
  // haproxy keeps timeouts as milliseconds in 31 bits.
  ...each('haproxy.connectTimeout haproxy.idleTimeout haproxy.interval', between(1, 2_147_483)),
  'haproxy.maxConnections': (value) =>
    Number(value) > 500_000
      ? note('haproxy needs two open files per connection, and most hosts allow 1048576', 'use 500000 or fewer')
      : undefined,
  'calico.autodetection': autodetection,
  'backup.schedule': calendarEvent,
  'certificates.schedule': calendarEvent,
  'backup.recipients': satisfying(hasBech32Checksum, 'a complete age public key', 'copy the key again'),
};

function checkRules(vars: ClusterVars): readonly Problem[] {
  return Object.entries(rules).flatMap(([name, rule]) => {
    const path = name.split('.');
    const value = getAtPath(vars, path);
    if (Array.isArray(value)) return value.flatMap((item, index) => at([...path, index], rule(item)));
    return value === undefined ? [] : at(path, rule(value));
  });
}

/** An archive with its own checksum may be a different build, with other plugins. */
function checkCniPlugins({ cniPlugins, versions, checksums }: ClusterVars): readonly Problem[] {
  const rule = oneOf(
    listReleasePlugins(versions.cniPlugins).join(' '),
    `in release ${versions.cniPlugins} of the CNI plugins`,
  );
  const isCustom = `cni-plugins-${versions.cniPlugins}` in checksums;
  return (cniPlugins.plugins ?? []).flatMap((name, index) =>
    at(['cniPlugins', 'plugins', index], (isCustom ? asNote(rule) : rule)(name)),
  );
}

const checkManifest = (vars: ClusterVars): readonly Problem[] =>
  at(
    ['network', 'manifest', 'sha256'],
    pluginName(vars) === 'manifest' &&
      vars.network.manifest?.file !== undefined &&
      vars.network.manifest.sha256 !== undefined &&
      note('has no effect with file: only a download is verified', 'remove it'),
  );

const checkEndpointName = ({ cluster }: ClusterVars): readonly Problem[] =>
  at(
    ['cluster', 'endpoint', 'name'],
    cluster.endpoint.name === 'localhost' && error('is the name of the loopback address', 'choose another name'),
  );

const checks = [checkRules, checkSysctlValues, checkCniPlugins, checkManifest, checkEndpointName];

/** Checks the vars that are free text to the schema. */
export const checkValues: ClusterCheck = (hosts) => checkEach(hosts, (vars) => checks.flatMap((check) => check(vars)));
