import { nameTable } from '../../../../kube/kubeadm/name-table.ts';
import { nameLists, newestMinor } from '../../../../kube/kubeadm/upstream-names.ts';
import type { Problem } from '../../../../lib/index.ts';
import { at, error, note } from '../../../core/problems.ts';
import {
  asNote,
  between,
  durationBetween,
  each,
  listOf,
  matching,
  oneOf,
  parseBoolean,
  type Rules,
  toList,
  toText,
} from '../../../core/rules.ts';
import { checkName } from './fields.ts';
import type { FlagSet } from './flags.ts';

// The API server's rules: pkg/kubeapiserver/options and k8s.io/apiserver/pkg/server/options.

export const apiServerRules: Rules = {
  ...each('audit-log-maxage audit-log-maxbackup audit-log-maxsize', between(0)),
  ...each('max-requests-inflight max-mutating-requests-inflight min-request-timeout', between(0)),
  ...each('audit-log-mode audit-webhook-mode', oneOf('batch blocking blocking-strict')),
  'audit-log-format': oneOf('json legacy'),
  'authorization-mode': listOf(oneOf('AlwaysAllow AlwaysDeny ABAC Webhook RBAC Node', 'an authorization mode')),
  'endpoint-reconciler-type': oneOf('lease master-count none'),
  'goaway-chance': between(0, 0.02),
  'kubelet-preferred-address-types': asNote(listOf(oneOf('Hostname InternalDNS InternalIP ExternalDNS ExternalIP'))),
  'oidc-issuer-url': matching(
    /^https:\/\/[^\s@?#]+$/,
    'an https URL without a query',
    'use the issuer of the provider',
  ),
  'oidc-signing-algs': listOf(oneOf('RS256 RS384 RS512 ES256 ES384 ES512 PS256 PS384 PS512')),
  'service-account-max-token-expiration': durationBetween('1h'),
  'storage-backend': oneOf('etcd3'),
};

/** Checks the flags of the API server that depend on each other. */
export const checkApiServerConflicts = (set: FlagSet): readonly Problem[] =>
  [checkAuthentication, checkAuthorization, checkAudit, checkEncryption].flatMap((check) => check(set));

function checkAuthentication({ path, flags }: FlagSet): readonly Problem[] {
  const first = Object.keys(flags).find((flag) => flag.startsWith('oidc-'));
  if (first === undefined) return [];
  if (flags['authentication-config'] !== undefined) {
    return at([...path, first], error('conflicts with authentication-config', 'move the oidc flags into that file'));
  }
  const missing = ['oidc-issuer-url', 'oidc-client-id'].filter((flag) => flags[flag] === undefined).join(' and ');
  return at([...path, first], missing !== '' && error(`needs ${missing}`, `set ${missing} too`));
}

const authorizerFiles = [
  ['Webhook', 'authorization-webhook-config-file'],
  ['ABAC', 'authorization-policy-file'],
] as const;

function checkAuthorization({ path, flags }: FlagSet): readonly Problem[] {
  if (flags['authorization-config'] !== undefined) {
    return Object.keys(flags)
      .filter((flag) => /^authorization-(?:mode|webhook-)/.test(flag))
      .flatMap((flag) => at([...path, flag], error('conflicts with authorization-config', 'move it into that file')));
  }
  const modes = toList(flags['authorization-mode']);
  return authorizerFiles.flatMap(([mode, file]) =>
    flags[file] === undefined
      ? at([...path, 'authorization-mode'], modes.includes(mode) && error(`${mode} needs ${file}`, `set ${file}`))
      : at(
          [...path, file],
          !modes.includes(mode) && error(`needs the mode ${mode}`, `set authorization-mode: Node,RBAC,${mode}`),
        ),
  );
}

function checkAudit({ path, flags }: FlagSet): readonly Problem[] {
  const policy = 'audit-policy-file';
  const hasBackend = flags['audit-log-path'] !== undefined || flags['audit-webhook-config-file'] !== undefined;
  const first = Object.keys(flags).find((flag) => flag.startsWith('audit-'));
  if (first === undefined || (hasBackend && flags[policy] !== undefined)) return [];
  const missing = flags[policy] === undefined ? policy : 'audit-log-path or audit-webhook-config-file';
  return at([...path, first], note(`no audit events are recorded without ${missing}`, `set ${missing}`));
}

function checkEncryption({ path, flags }: FlagSet): readonly Problem[] {
  const config = 'encryption-provider-config';
  const reload = `${config}-automatic-reload`;
  const isAlone = parseBoolean(flags[reload] ?? '') === true && flags[config] === undefined;
  return at([...path, reload], isAlone && error(`needs ${config}`, `set ${config} too`));
}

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
