// Mappings to the var `security`, after the defaults and templates of Kubespray's role kubernetes/control-plane.

import { isTruthy, stringify } from '../../lib/ansible/jinja.ts';
import { omitUndefined } from '../../lib/core/objects.ts';
import { isEmpty, toNumber, toStringList, type VarLookup } from './converters.ts';
import { isOn, section, type VarMapping } from './mapping.ts';

const feature = (name: string, from: string, rows: Parameters<typeof section>[1] = []): readonly VarMapping[] => [
  { from, to: `security.${name}`, convert: (value) => (isTruthy(value) ? true : undefined) },
  ...section(`security.${name}`, rows, { when: isOn(from), remark: `with \`${from}\`` }),
];

/** Kubespray inserts this text as the rules of the policy. */
const toAuditPolicy = (rules: unknown): unknown =>
  typeof rules === 'string' ? `apiVersion: audit.k8s.io/v1\nkind: Policy\nrules:\n${rules}` : { rules };

/** The vars that `kube_oidc_url` is converted with. */
export const oidcVars = ['client_id', 'username_claim', 'username_prefix', 'groups_claim', 'groups_prefix'].map(
  (name) => `kube_oidc_${name}`,
);

/** Keeps the names of users and groups, which role bindings contain, as the API server's oidc flags derive them. */
function toIssuers(url: unknown, lookUp: VarLookup): unknown {
  const [clientId, usernameClaim, prefix, groupsClaim, groupsPrefix] = oidcVars.map((name) =>
    isEmpty(lookUp(name)) ? undefined : stringify(lookUp(name)),
  );
  const defaultPrefix = usernameClaim === 'email' ? '' : `${stringify(url)}#`;
  const usernamePrefix = prefix === '-' ? '' : (prefix ?? defaultPrefix);
  // Without a claim the users had no groups. With this prefix, the groups that they now get match no binding.
  const groups = { groupsClaim, groupsPrefix: groupsClaim === undefined ? 'oidc:' : (groupsPrefix ?? '') };
  return [omitUndefined({ issuer: url, audiences: [clientId ?? []].flat(), usernameClaim, usernamePrefix, ...groups })];
}

export const securityMappings: readonly VarMapping[] = [
  ...feature('encryption', 'kube_encrypt_secret_data'),
  ...feature('audit', 'kubernetes_audit', [
    ['audit_log_hostpath', 'directory'],
    ['audit_log_maxsize', 'maxSize', toNumber],
    ['audit_log_maxbackups', 'maxBackups', toNumber],
    ['audit_log_maxage', 'maxAge', toNumber],
    ['audit_policy_custom_rules', 'policy', toAuditPolicy],
  ]),
  ...feature('podSecurity', 'kube_pod_security_use_default', [
    ['kube_pod_security_default_enforce', 'enforce'],
    ['kube_pod_security_default_warn', 'warn'],
    ['kube_pod_security_default_audit', 'audit'],
    ['kube_pod_security_default_enforce_version', 'version'],
    ['kube_pod_security_exemptions_namespaces', 'exemptions.namespaces', toStringList],
    ['kube_pod_security_exemptions_usernames', 'exemptions.usernames', toStringList],
    ['kube_pod_security_exemptions_runtime_class_names', 'exemptions.runtimeClasses', toStringList],
  ]),
  {
    from: 'kube_oidc_url',
    to: 'security.oidc',
    convert: toIssuers,
    when: isOn('kube_oidc_auth'),
    remark: 'with `kube_oidc_auth`, and the client id, claims and prefixes of `kube_oidc_*`',
  },
];
