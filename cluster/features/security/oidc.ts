import { stringify } from 'yaml';
import { z } from 'zod';
import { suggestPkcs7Conversion } from '../../../kube/certificates/pem.ts';
import { issuerFlag, splitFlagValues } from '../../../kube/kubeadm/repeated-flags.ts';
import type { Problem } from '../../../lib/index.ts';
import { isAtLeast } from '../../../lib/internal.ts';
import { findPemProblem } from '../../core/fields.ts';
import { at, error } from '../../core/problems.ts';
import { parseGates, readGate } from '../../core/values.ts';
import type { AddonVars } from '../addons/preset.ts';
import type { SecurityFeature } from './feature.ts';

/** Kubernetes and kubeadm bind rights to users and groups with these prefixes, up to unrestricted access. */
export const reservedPrefixes = ['system:', 'kubeadm:'] as const;

/** The names in the certificates that kubeadm creates. It binds the right to run commands in any pod to the last one. */
export const kubeadmUsers: readonly string[] = [
  'kubernetes-admin',
  'kubernetes-super-admin',
  'kube-apiserver-kubelet-client',
];

// The limits are those of k8s.io/apiserver/pkg/apis/apiserver/validation.

/** It is not normalized, because the API server compares it with the claim `iss` character by character. */
const url = z.string().refine((text) => /^https:\/\/[^\s@?#/\\][^\s@?#\\]*$/.test(text) && URL.canParse(text), {
  error: 'is not an https URL without credentials, a query or a fragment',
  params: { fix: 'write, for example, https://id.example.com/realms/main' },
});

const name = z.string().min(1);

// An issuer may serve a self-signed certificate that is not a CA.
const certificates = z.string().superRefine((text, context) => {
  const message = findPemProblem(text, { requireCa: false });
  if (message !== undefined)
    context.addIssue({
      code: 'custom',
      message,
      params: { fix: suggestPkcs7Conversion(text) ?? 'write !file PATH, with a certificate in PEM format' },
    });
});

const issuerSettings = z.strictObject({
  issuer: url.describe('URL of the issuer, exactly as in the claim iss of its tokens'),
  audiences: z.array(name).min(1).describe('accepted values of the claim aud; the first is the client id of kubectl'),
  ca: certificates
    .optional()
    .describe("CA certificates (PEM) of the issuer's TLS certificate; default: those of the system"),
  discoveryUrl: url.optional().describe('full URL of the discovery document, if it is not below the issuer'),
  usernameClaim: name.optional().describe('claim with the user name; default: sub'),
  usernamePrefix: z.string().optional().describe("prefix of the user name; default: 'oidc:'"),
  groupsClaim: name.optional().describe('claim with the groups; default: groups'),
  groupsPrefix: z.string().optional().describe('prefix of each group; default: usernamePrefix'),
  requiredClaims: z.record(name, name).optional().describe('claims that a token must have, with their values'),
  rules: z
    .array(
      z.strictObject({
        expression: name.describe('CEL expression over `claims`'),
        message: name.optional().describe('what the API server logs if it is false'),
      }),
    )
    .optional()
    .describe('conditions that a token must meet'),
  scopes: z.array(name).optional().describe('scopes besides openid that `konverge kubeconfig --oidc` requests'),
});

export const oidcSetting = z
  .array(issuerSettings)
  .max(64)
  .describe('OpenID Connect issuers whose tokens the API server accepts');

type OidcSetting = z.output<typeof oidcSetting>;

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

const isUnreserved = (variable: string): string =>
  reservedPrefixes.map((prefix) => `!${variable}.startsWith('${prefix}')`).join(' && ');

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
  const ownIssuers = splitFlagValues(
    vars.kubeadm.apiServerExtraArgs[issuerFlag] ?? `https://kubernetes.default.svc.${vars.cluster.dnsDomain}`,
  );
  const trimmed = (text: string): string => text.replace(/(?<!\/)\/+$/, '');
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
      ownIssuers.includes(issuer),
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

function checkFlags(vars: AddonVars): readonly Problem[] {
  const flags = vars.kubeadm.apiServerExtraArgs;
  const isBeta = selectApiVersion(vars) === 'v1beta1';
  const isOff = readGate(parseGates(flags['feature-gates']), gate, isBeta ? 'Beta' : undefined) === false;
  const conflicting = [
    ...Object.keys(flags).filter((flag) => flag.startsWith('oidc-')),
    ...(isOff ? [`the feature gate ${gate}`] : []),
  ];
  const message = `conflicts with ${conflicting.join(', ')} in kubeadm.apiServerExtraArgs`;
  return at([], conflicting.length > 0 && error(message, 'remove that there, and keep the settings in security.oidc'));
}

export const oidc: SecurityFeature<OidcSetting> = {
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
    const problems = setting.flatMap((entry, index) => at([index], checkIssuer(entry, setting.slice(0, index), vars)));
    return [...checkFlags(vars), ...problems];
  },
};
