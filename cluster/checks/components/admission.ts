import { nameTable } from '../../../kube/kubeadm/name-table.ts';
import { nameLists, newestMinor } from '../../../kube/kubeadm/upstream-names.ts';
import type { Problem } from '../../../lib/index.ts';
import { at, error } from '../findings.ts';
import { toList, toText } from '../rules.ts';
import type { FlagSet } from './flags.ts';
import { checkName } from './names.ts';

const plugins = {
  what: 'an admission plugin',
  newest: newestMinor,
  names: nameTable<'plugin'>(nameLists.admissionPlugins),
};

const [enable, disable, config] = [
  'enable-admission-plugins',
  'disable-admission-plugins',
  'admission-control-config-file',
];

/** Checks the admission plugins of the API server. */
export function checkAdmission({ path, flags, version }: FlagSet): readonly Problem[] {
  // kubeadm enables NodeRestriction unless the flag is overridden.
  const enabled = toList(flags[enable] ?? 'NodeRestriction').map(toText);
  const disabled = toList(flags[disable]).map(toText);
  const checkEnabled = (name: string) => {
    if (name === 'AlwaysDeny') return error('AlwaysDeny rejects every request', 'remove it');
    const needsConfig = ['EventRateLimit', 'ImagePolicyWebhook'].includes(name) && flags[config] === undefined;
    return needsConfig ? error(`${name} needs a configuration`, `set ${config}`) : checkName(plugins, name, version);
  };
  const checkDisabled = (name: string) =>
    enabled.includes(name)
      ? error(`${name} is also enabled`, `remove it here, or set ${enable} without it`)
      : checkName(plugins, name, version);
  return [
    ...(flags[enable] === undefined ? [] : enabled.flatMap((name) => at([...path, enable], checkEnabled(name)))),
    ...disabled.flatMap((name) => at([...path, disable], checkDisabled(name))),
    ...at(
      [...path, 'admission-control'],
      flags['admission-control'] !== undefined &&
        error(`conflicts with ${enable}, which kubeadm sets`, `use ${enable}`),
    ),
  ];
}
