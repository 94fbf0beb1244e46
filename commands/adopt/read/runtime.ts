// Reads the versions, registries and configuration of containerd.

import { posix } from 'node:path';
import { z } from 'zod';
import { listLeaves } from '../../../kube/api/component-config.ts';
import { getAtPath, hasUrlCredentials, omitUndefined } from '../../../lib/internal.ts';
import {
  containerdSettings,
  formatToml,
  isDockerHubAlias,
  mergeTables,
  readToml,
  registryFolder,
  type Table,
  tableWith,
  tryParseToml,
  validateRegistries,
} from '../../../roles/containerd/internal.ts';
import { crictlSettings } from '../../../roles/crictl/internal.ts';
import { type Found, onlyIf, required, suggested, unmanaged, unsupported } from '../findings.ts';
import { kubespray } from '../kubespray.ts';
import { listRuntimeFiles, noteHostFiles, onlyOnThisHost } from './host-files.ts';
import { readRuntimeUnitSettings } from './runtime-unit.ts';
import { readVersion, runtimeConfig, type Survey } from './survey.ts';

const url = z.string().refine((text) => /^https?:/.test(text) && !hasUrlCredentials(text));
const options = {
  capabilities: z.unknown().optional(),
  skip_verify: z.boolean().default(false),
  override_path: z.boolean().default(false),
};
const hostsToml = z.strictObject({
  server: url.optional(),
  ...options,
  host: z.record(url, z.strictObject(options)).default({}),
});

function readRegistry(path: string, text: string): readonly Found[] {
  const kept = unmanaged(
    `${path} stays on the host, because the vars cannot express it or it has credentials; copy it to a new node`,
  );
  const { data } = hostsToml.safeParse(tryParseToml(text));
  if (data === undefined) return kept;
  const [first = data, ...others] = Object.values(data.host);
  const differs = others.some(
    (other) => other.skip_verify !== first.skip_verify || other.override_path !== first.override_path,
  );
  if (differs || data.override_path || (data.skip_verify && first !== data)) return kept;
  const name = posix.basename(posix.dirname(path));
  const registry = omitUndefined({
    mirrors: Object.keys(data.host),
    // Kubespray writes it, although that address serves no images.
    server: isDockerHubAlias(name, data.server) ? undefined : data.server,
    skipVerify: first.skip_verify || undefined,
    overridePath: first.override_path || undefined,
  });
  const settings = containerdSettings.safeParse({ registries: { [name]: registry } }).data;
  if (settings === undefined || validateRegistries(settings).length > 0) return kept;
  return suggested(['containerd', 'registries', name], registry);
}

type Leaf = readonly [path: readonly string[], value: unknown];

/** Returns config.toml in the format of the installed containerd, which only the dump has for an older file. */
export function readRuntimeConfig(survey: Survey): Table {
  const written = readToml(survey.files.get(runtimeConfig) ?? '');
  const isCurrent = written['version'] === readToml(survey.text('runtimeDefaults'))['version'];
  return isCurrent ? written : readToml(survey.text('runtimeDump'));
}

/** Lists the settings that differ from containerd's defaults. */
export function listNonDefaults(table: Table, survey: Survey): readonly Leaf[] {
  const defaults = readToml(survey.text('runtimeDefaults'));
  return listLeaves(table).filter(([path, value]) => {
    const fallback = getAtPath(defaults, path);
    const isUnset = fallback === undefined && ['', '0', 'false'].includes(String(value));
    return !isUnset && String(value) !== String(fallback);
  });
}

/** Returns undefined for a setting that belongs in `containerd.extra`. */
function readOwnSetting([path, value]: Leaf): readonly Found[] | undefined {
  const key = path.join('.');
  if (key === 'root') return required('containerd.root', value);
  if (key.endsWith('.restrict_oom_score_adj')) return required('containerd.restrictOomScoreAdj', value);
  if (/\.registry\.mirrors\..*\.endpoint$/.test(key) && z.array(url).safeParse(value).success)
    return required(['containerd', 'registries', path.at(-2) ?? '', 'mirrors'], value);
  // These may be credentials. The comparison reports their loss.
  if (key.includes('.registry.')) return [];
  if (value === kubespray.runtimeSpec)
    return unmanaged(
      `${kubespray.runtimeSpec} is no longer used: new containers get the limit of containerd.openFiles`,
    );
  const isManaged = /^version$|\.(?:sandbox_image|pinned_images\.sandbox|runc\.options\.SystemdCgroup)$/.test(key);
  const isRunc = key.endsWith('.runc.options.BinaryName') && posix.basename(String(value)) === 'runc';
  return isManaged || isRunc || String(value) === runtimeConfig ? [] : undefined;
}

const toToml = (leaves: readonly Leaf[]): string | undefined =>
  leaves.length === 0
    ? undefined
    : formatToml(leaves.map(([path, value]) => tableWith(path, value)).reduce(mergeTables, {}));

/** The group gets the settings that work on any node, and the host all of its own. */
function readExtra(leaves: readonly Leaf[]): readonly Found[] {
  const needed = leaves.flatMap(([path, value]) => listRuntimeFiles(path, value));
  const own = required('containerd.extra', toToml(leaves));
  if (needed.length === 0) return own;
  const portable = leaves.filter(([path, value]) => listRuntimeFiles(path, value).length === 0);
  return [
    ...suggested('containerd.extra', toToml(portable)),
    ...onlyOnThisHost(own),
    ...noteHostFiles('containerd.extra', needed),
  ];
}

function readCrictl(survey: Survey): readonly Found[] {
  const written = /^timeout: *(\d+) *$/m.exec(survey.files.get('/etc/crictl.yaml') ?? '')?.[1];
  const timeout = crictlSettings.safeParse({ timeout: Number(written) }).data?.timeout;
  return onlyIf(timeout !== crictlSettings.parse({}).timeout, suggested('crictl.timeout', timeout));
}

export function readRuntime(survey: Survey): readonly Found[] {
  const own = listNonDefaults(readRuntimeConfig(survey), survey);
  const removalError = survey.list('removalError').slice(0, 3).join(' ');
  return [
    ...suggested('versions.containerd', readVersion(survey, 'containerd')),
    ...suggested('versions.runc', readVersion(survey, 'runc')),
    ...own.flatMap((leaf) => readOwnSetting(leaf) ?? []),
    ...readExtra(own.filter((leaf) => readOwnSetting(leaf) === undefined)),
    ...[...survey.files].flatMap(([path, text]) => (path.startsWith(registryFolder) ? readRegistry(path, text) : [])),
    ...readRuntimeUnitSettings(survey),
    ...readCrictl(survey),
    ...survey
      .list('runtimeCommands')
      .flatMap((path) => unsupported(`${path} sets the command of containerd`, 'remove its ExecStart lines')),
    ...onlyIf(
      !/SystemdCgroup = true/i.test(survey.text('runtimeDump')),
      unsupported(
        'containerd does not use the systemd cgroup driver',
        'drain the node, and change the driver of containerd and the kubelet first',
      ),
    ),
    ...onlyIf(
      removalError !== '',
      unsupported(
        `the packages of containerd and runc cannot be removed: ${removalError}`,
        'remove the packages that need them, such as Docker',
      ),
    ),
  ];
}
