import { stringify } from 'yaml';
import type { Problem } from '../../lib/index.ts';
import { isAtLeast } from '../../lib/internal.ts';
import type { AddonVars } from '../addons/preset.ts';
import { at, error } from '../checks/findings.ts';
import type { Feature } from './feature.ts';
import type { OidcSetting } from './oidc-setting.ts';
import { kubeadmUsers, reservedPrefixes } from './reserved-names.ts';

export { oidcSetting } from './oidc-setting.ts';

/** The standard scope that makes an issuer send a claim. */
const scopeOfClaim = new Map([
  ['email', 'email'],
  ['preferred_username', 'profile'],
  ['name', 'profile'],
]);

/** Returns the issuers with their defaults. */
export const listIssuers = (setting: OidcSetting | true = []) =>
  (setting === true ? [] : setting).map((entry) => {
    const { usernameClaim = 'sub', usernamePrefix = 'oidc:', groupsClaim = 'groups' } = entry;
    const { groupsPrefix = usernamePrefix, scopes = [scopeOfClaim.get(usernameClaim) ?? []].flat() } = entry;
    const audiences = [...new Set(entry.audiences)];
    return { ...entry, audiences, usernameClaim, usernamePrefix, groupsClaim, groupsPrefix, scopes };
  });

type Issuer = ReturnType<typeof listIssuers>[number];

const gate = 'StructuredAuthenticationConfiguration';

/** In 1.29 the file needs a feature gate, and takes one issuer with one audience. */
const isAlpha = (vars: AddonVars): boolean => !isAtLeast(vars.versions.kubernetes, '1.30');

function selectApiVersion(vars: AddonVars): string {
  if (isAlpha(vars)) return 'v1alpha1';
  return isAtLeast(vars.versions.kubernetes, '1.34') ? 'v1' : 'v1beta1';
}

const isUnreserved = (name: string): string =>
  reservedPrefixes.map((prefix) => `!${name}.startsWith('${prefix}')`).join(' && ');

/** Without a prefix, whoever can name a group at the issuer could otherwise join system:masters. */
const userValidationRules = [
  {
    expression: `${isUnreserved('user.username')} && !(user.username in ${JSON.stringify(kubeadmUsers)})`,
    message: 'the user name is reserved for Kubernetes',
  },
  { expression: `user.groups.all(group, ${isUnreserved('group')})`, message: 'a group is reserved for Kubernetes' },
];

function toAuthenticator(entry: Issuer) {
  const { audiences, requiredClaims = {}, rules = [] } = entry;
  return {
    issuer: {
      url: entry.issuer,
      discoveryURL: entry.discoveryUrl,
      certificateAuthority: entry.ca,
      audiences,
      audienceMatchPolicy: audiences.length > 1 ? 'MatchAny' : undefined,
    },
    claimValidationRules: [
      ...Object.entries(requiredClaims).map(([claim, requiredValue]) => ({ claim, requiredValue })),
      ...rules,
    ],
    claimMappings: {
      username: { claim: entry.usernameClaim, prefix: entry.usernamePrefix },
      groups: { claim: entry.groupsClaim, prefix: entry.groupsPrefix },
    },
    userValidationRules,
  };
}

function checkIssuer(entry: OidcSetting[number], earlier: OidcSetting, vars: AddonVars): readonly Problem[] {
  const { issuer, discoveryUrl, usernamePrefix, rules = [] } = entry;
  const ownIssuer =
    vars.kubeadm.apiServerExtraArgs['service-account-issuer'] ??
    `https://kubernetes.default.svc.${vars.cluster.dnsDomain}`;
  const trimmed = (url: string): string => url.replace(/\/+$/, '');
  const isDefaultTaken = listIssuers(earlier).some((other) => other.usernamePrefix === 'oidc:');
  const isTaken = discoveryUrl !== undefined && earlier.some((other) => other.discoveryUrl === discoveryUrl);
  const refuse = (key: string, isWrong: boolean, message: string, fix: string) =>
    at([key], isWrong && error(message, fix));
  return [
    ...refuse(
      'issuer',
      earlier.some((other) => other.issuer === issuer),
      'is listed twice',
      'give one entry all the audiences',
    ),
    ...refuse(
      'issuer',
      issuer === ownIssuer,
      "is the issuer of the cluster's service account tokens",
      'remove this entry',
    ),
    ...refuse('discoveryUrl', isTaken, 'belongs to an earlier issuer', 'correct it'),
    ...refuse('discoveryUrl', trimmed(discoveryUrl ?? '') === trimmed(issuer), 'is the same as issuer', 'remove it'),
    ...refuse(
      'usernamePrefix',
      usernamePrefix === undefined && isDefaultTaken,
      "defaults to 'oidc:' as for an earlier issuer, so each issuer could log in as the users of the other",
      "set another prefix, or 'oidc:' if both have the same users",
    ),
    ...(['usernamePrefix', 'groupsPrefix'] as const).flatMap((key) =>
      refuse(
        key,
        reservedPrefixes.some((prefix) => entry[key]?.startsWith(prefix)),
        'is reserved for Kubernetes',
        'choose another prefix',
      ),
    ),
    ...refuse(
      'rules',
      new Set(rules.map(({ expression }) => expression)).size < rules.length,
      'has an expression twice',
      'remove one',
    ),
    ...(isAlpha(vars)
      ? [
          ...refuse('issuer', earlier.length > 0, 'several issuers need Kubernetes 1.30', 'remove this entry'),
          ...refuse(
            'audiences',
            new Set(entry.audiences).size > 1,
            'several audiences need Kubernetes 1.30',
            'keep one',
          ),
          ...refuse('discoveryUrl', discoveryUrl !== undefined, 'needs Kubernetes 1.30', 'remove it'),
        ]
      : []),
  ];
}

function checkFlags({ kubeadm: { apiServerExtraArgs: flags } }: AddonVars): readonly Problem[] {
  const conflicting = [
    ...Object.keys(flags).filter((flag) => flag.startsWith('oidc-')),
    ...(new RegExp(`\\b${gate} *= *(?:0|f)`, 'i').test(flags['feature-gates'] ?? '')
      ? [`the feature gate ${gate}`]
      : []),
  ];
  const message = `conflicts with ${conflicting.join(', ')} in kubeadm.apiServerExtraArgs`;
  return at([], conflicting.length > 0 && error(message, 'remove that there, and keep the settings in security.oidc'));
}

export const oidc: Feature<OidcSetting> = {
  contribute(setting, { vars }) {
    const jwt = listIssuers(setting).map(toAuthenticator);
    if (jwt.length === 0) return {};
    const config = {
      apiVersion: `apiserver.config.k8s.io/${selectApiVersion(vars)}`,
      kind: 'AuthenticationConfiguration',
      jwt,
    };
    // The API server reads YAML 1.1, in which a value such as `no` needs quotes.
    const content = stringify(config, { version: '1.1', aliasDuplicateObjects: false, lineWidth: 0 });
    const files = { 'authentication.yaml': { content, flag: 'authentication-config' } };
    return { apiServer: { files, ...(isAlpha(vars) && { listFlags: { 'feature-gates': [`${gate}=true`] } }) } };
  },
  check(setting, { vars }) {
    if (setting === true || setting.length === 0) return [];
    const problems = setting.flatMap((entry, index) =>
      checkIssuer(entry, setting.slice(0, index), vars).map((found) => ({ ...found, path: [index, ...found.path] })),
    );
    return [...checkFlags(vars), ...problems];
  },
};
