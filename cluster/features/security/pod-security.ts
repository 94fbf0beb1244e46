import { stringify } from 'yaml';
import { z } from 'zod';
import { parseKubeObjects } from '../../../kube/manifests/kube-object.ts';
import { fields } from '../../../lib/index.ts';
import { levels } from '../../../roles/pod-security-preflight/internal.ts';
import { at, error, note } from '../../core/problems.ts';
import { toList } from '../../core/values.ts';
import { isAbsent, listAddons } from '../addons/entries.ts';
import type { AddonVars } from '../addons/preset.ts';
import { readNetworkManifest } from '../network/plugin.ts';
import { networkPlugin } from '../network/schema.ts';
import type { SecurityFeature } from './feature.ts';

const level = z.enum(levels).optional();
const namespace = fields.pattern(
  /^[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?$/,
  'is not the name of a namespace',
  'monitoring',
);

const settings = z.strictObject({
  enforce: level.describe('pods that violate this level are refused; default: baseline'),
  warn: level.describe('clients get a warning for pods that violate this level; default: restricted'),
  audit: level.describe('the audit log marks pods that violate this level; default: restricted'),
  version: fields
    .pattern(/^(?:latest|v1\.(?:2[5-9]|[3-9]\d))$/, 'is neither latest nor a version from v1.25 on', 'v1.34')
    .optional()
    .describe('version of the Pod Security Standards; default: latest'),
  exemptions: z
    .strictObject({
      namespaces: z
        .array(namespace)
        .optional()
        .describe('in addition to kube-system and those that the network plugin and the presets need'),
      usernames: z.array(z.string().min(1)).optional().describe('users whose own requests are not checked'),
      runtimeClasses: z.array(fields.dnsName).optional().describe('runtime classes whose pods are not checked'),
    })
    .optional()
    .describe('what no level applies to, whatever the labels of the namespace'),
});

export const podSecuritySetting = z
  .union([z.boolean(), settings])
  .describe('Pod Security defaults for namespaces without their own labels');

type Setting = z.output<typeof podSecuritySetting>;

/** The API server refuses duplicates, and another order would restart it. */
const toSortedSet = (names: readonly string[] = []): string[] => [...new Set(names)].toSorted();

/** Returns the setting with its defaults and all exemptions. */
export function resolvePodSecurity(setting: Exclude<Setting, false>, vars: AddonVars) {
  const own = setting === true ? {} : setting;
  const { enforce = 'baseline', warn = 'restricted', audit = 'restricted', version = 'latest' } = own;
  const exemptions = {
    namespaces: toSortedSet([...listPrivilegedNamespaces(vars), ...(own.exemptions?.namespaces ?? [])]),
    usernames: toSortedSet(own.exemptions?.usernames),
    runtimeClasses: toSortedSet(own.exemptions?.runtimeClasses),
  };
  return { enforce, warn, audit, version, exemptions };
}

/** Controllers create the pods of everybody's workloads. */
const createsOthersPods = (user: string): boolean =>
  /^system:(?:kube-controller-manager$|serviceaccount:kube-system:.*-controller$)/.test(user);

export const podSecurity: SecurityFeature<Setting> = {
  contribute(setting, { vars }) {
    if (setting === false) return {};
    const { enforce, warn, audit, version, exemptions } = resolvePodSecurity(setting, vars);
    const configuration = {
      apiVersion: 'pod-security.admission.config.k8s.io/v1',
      kind: 'PodSecurityConfiguration',
      defaults: { enforce, 'enforce-version': version, warn, 'warn-version': version, audit, 'audit-version': version },
      exemptions,
    };
    const config = {
      apiVersion: 'apiserver.config.k8s.io/v1',
      kind: 'AdmissionConfiguration',
      plugins: [{ name: 'PodSecurity', configuration }],
    };
    // The API server reads YAML 1.1, in which a namespace such as `no` needs quotes.
    const content = stringify(config, { version: '1.1', lineWidth: 0 });
    return { apiServer: { files: { 'admission.yaml': { content, flag: 'admission-control-config-file' } } } };
  },
  check(setting, { vars }) {
    if (setting === false) return [];
    const { enforce, exemptions } = resolvePodSecurity(setting, vars);
    const isDisabled = toList(vars.kubeadm.apiServerExtraArgs['disable-admission-plugins']).includes('PodSecurity');
    const controller = exemptions.usernames.find(createsOthersPods);
    const isPluginUnknown =
      vars.network.plugin === 'manifest' &&
      vars.network.manifest?.file === undefined &&
      enforce !== 'privileged' &&
      (setting === true || setting.exemptions?.namespaces === undefined);
    return [
      ...at(
        [],
        isDisabled &&
          error(
            'needs the admission plugin PodSecurity',
            'remove it from kubeadm.apiServerExtraArgs.disable-admission-plugins',
          ),
      ),
      ...at(
        ['exemptions', 'usernames'],
        controller !== undefined &&
          note(`${controller} exempts the workloads of every user`, 'exempt a namespace instead'),
      ),
      ...at(
        [],
        isPluginUnknown &&
          note(
            'does not exempt the namespace of network.manifest.url',
            'name it in exemptions.namespaces, even if it is kube-system',
          ),
      ),
    ];
  },
};

/** Lists the namespaces in which konverge itself installs privileged pods. */
export const listPrivilegedNamespaces = (vars: AddonVars): readonly string[] => [
  'kube-system',
  ...listPluginNamespaces(vars),
  ...listAddons(vars).flatMap((addon) =>
    addon.preset?.privileged === true && !isAbsent(addon)
      ? (addon.settings.namespace ?? addon.preset.namespace ?? [])
      : [],
  ),
];

function listPluginNamespaces(vars: AddonVars): readonly string[] {
  const { plugin, chart, manifest } = vars.network;
  const { namespace: own } = networkPlugin(vars);
  if (own !== undefined) return [own];
  if (plugin === 'chart' && chart?.namespace !== undefined) return [chart.namespace];
  return plugin === 'manifest' && manifest?.file !== undefined ? listWorkloadNamespaces(vars, manifest.file) : [];
}

/** Hosts with different vars name the same manifest, which is slow to parse. */
const namespacesByText = new Map<string, readonly string[]>();

/** An unreadable or invalid manifest has none: the step that installs it reports the reason. */
function listWorkloadNamespaces(vars: AddonVars, file: string): readonly string[] {
  try {
    const text = readNetworkManifest(vars, file);
    const namespaces =
      namespacesByText.get(text) ??
      parseKubeObjects(text)
        .filter(({ kind }) => ['DaemonSet', 'Deployment', 'StatefulSet', 'Job', 'Pod'].includes(kind))
        .flatMap(({ metadata }) => metadata.namespace ?? []);
    namespacesByText.set(text, namespaces);
    return namespaces;
  } catch {
    return [];
  }
}
