import { stringify } from 'yaml';
import { z } from 'zod';
import { type Diagnostic, fields, type Problem } from '../../../lib/index.ts';
import {
  checkDedicatedDirectory,
  didYouMean,
  findYamlCharacter,
  getAtPath,
  isPlainMap,
  lineAt,
  parseYamlDocument,
} from '../../../lib/internal.ts';
import { at, note } from '../../core/problems.ts';
import { toList } from '../../core/values.ts';
import type { SecurityFeature } from './feature.ts';

/** @see https://kubernetes.io/docs/reference/config-api/apiserver-audit.v1/#audit-k8s-io-v1-Policy */
const header = { apiVersion: 'audit.k8s.io/v1', kind: 'Policy' };

const reads = ['get', 'list', 'watch'];
const writes = ['create', 'update', 'patch', 'delete', 'deletecollection'];
const controlPlaneUsers = ['system:apiserver', 'system:kube-controller-manager', 'system:kube-scheduler'];
const leases = [{ group: 'coordination.k8s.io', resources: ['leases'] }];
const events = ['', 'events.k8s.io'].map((group) => ({ group, resources: ['events'] }));

/**
 * Records who did what, and the bodies only of changes to access control: any other object may contain a credential. It
 * drops the periodic requests of the cluster's own components. The first rule that matches applies.
 */
const defaultRules = [
  {
    level: 'Metadata',
    resources: [
      { group: '', resources: ['secrets', 'configmaps', 'serviceaccounts/token'] },
      { group: 'authentication.k8s.io', resources: ['tokenreviews'] },
    ],
  },
  { level: 'None', nonResourceURLs: ['/healthz*', '/livez*', '/readyz*', '/version'] },
  { level: 'None', users: [...controlPlaneUsers, 'system:serviceaccount:kube-system:kube-proxy'], verbs: reads },
  { level: 'None', userGroups: ['system:nodes'], verbs: reads, resources: [{ group: '', resources: ['nodes'] }] },
  { level: 'None', users: controlPlaneUsers, verbs: ['update'], resources: leases },
  {
    level: 'None',
    userGroups: ['system:nodes', 'system:serviceaccounts'],
    verbs: ['get', 'update'],
    resources: leases,
  },
  { level: 'None', verbs: ['create', 'update', 'patch'], resources: events },
  {
    level: 'RequestResponse',
    verbs: writes,
    resources: [{ group: 'rbac.authorization.k8s.io' }, { group: 'admissionregistration.k8s.io' }],
  },
  // Only the body names the user of a certificate, which outlives its request.
  {
    level: 'Request',
    verbs: ['create'],
    resources: [{ group: 'certificates.k8s.io', resources: ['certificatesigningrequests'] }],
  },
  { level: 'Metadata' },
];

/** The text of a policy file, or its fields. */
type AuditPolicy = string | Readonly<Record<string, unknown>>;

const defaultPolicy: AuditPolicy = { omitStages: ['RequestReceived'], omitManagedFields: true, rules: defaultRules };

/** Returns the text of the policy file. Go's YAML parsers follow YAML 1.1. */
export const renderAuditPolicy = (policy: AuditPolicy = defaultPolicy): string =>
  typeof policy === 'string'
    ? policy
    : stringify({ ...header, ...policy }, { version: '1.1', lineWidth: 0, aliasDuplicateObjects: false });

const levels: readonly unknown[] = ['None', 'Metadata', 'Request', 'RequestResponse'];

/** `Policy` and `PolicyRule` in k8s.io/apiserver/pkg/apis/audit/v1. */
const sharedFields = ['omitStages', 'omitManagedFields'];
const policyFields = ['apiVersion', 'kind', 'metadata', 'rules', ...sharedFields];
const ruleFields = [...'level users userGroups verbs resources namespaces nonResourceURLs'.split(' '), ...sharedFields];
const resourceFields = ['group', 'resources', 'resourceNames'];

/** Finds a character in a policy file that makes a rule match nothing, or that causes a syntax error. */
function findPolicyCharacter(text: string): Diagnostic | undefined {
  const found = findYamlCharacter(text);
  return found && { message: `line ${found.line} ${found.message}`, fix: found.fix };
}

/** Describes why the text is not an audit policy. The API server checks the values in each rule when it starts. */
export function findPolicyProblem(text: string): string | undefined {
  const document = parseYamlDocument(text, { version: '1.1' });
  const [error] = document.errors;
  if (error !== undefined) return `is not valid YAML: ${error.message} at line ${lineAt(text, error.pos[0])}`;
  let policy: unknown;
  try {
    policy = document.toJS();
  } catch {
    return 'is not valid YAML: an alias cannot be resolved';
  }
  if (getAtPath(policy, ['apiVersion']) !== header.apiVersion || getAtPath(policy, ['kind']) !== header.kind) {
    return `is not a ${header.kind} of ${header.apiVersion}`;
  }
  const rules = getAtPath(policy, ['rules']);
  if (!Array.isArray(rules) || rules.length === 0) return 'has no rules';
  return findUnknownField(policy, policyFields) ?? rules.map(findRuleProblem).find((problem) => problem !== undefined);
}

function findRuleProblem(rule: unknown, index: number): string | undefined {
  const problem = levels.includes(getAtPath(rule, ['level']))
    ? (findUnknownField(rule, ruleFields) ?? findResourceProblem(rule))
    : `needs one of the levels ${levels.join(', ')}`;
  return problem && `rule ${index + 1} ${problem}`;
}

function listUnknownResourceFields(rule: unknown): readonly string[] {
  const items = toList(getAtPath(rule, ['resources']));
  return items
    .flatMap((item) => Object.keys(isPlainMap(item) ? item : {}))
    .filter((name) => !resourceFields.includes(name));
}

/** Whether a field that the API server ignores was meant to restrict the rule: it is misspelled or misplaced. */
const isCondition = (name: string): boolean =>
  didYouMean(name, [...resourceFields, ...ruleFields]) !== undefined || ruleFields.includes(name);

function findResourceProblem(rule: unknown): string | undefined {
  const unknown = listUnknownResourceFields(rule).find(isCondition);
  return unknown && `has the unknown field ${unknown} in resources`;
}

/** Notes the other unknown fields in the `resources` of a valid policy, such as `version`. */
function noteIgnoredFields(text: string): readonly Problem[] {
  const rules = toList(getAtPath(parseYamlDocument(text, { version: '1.1' }).toJS(), ['rules']));
  return rules.flatMap((rule, i) =>
    listUnknownResourceFields(rule).map((name) =>
      note(`rule ${i + 1} has the unknown field ${name} in resources, which the API server ignores`, 'remove it'),
    ),
  );
}

/** The API server ignores such a field, so a rule with a misspelled condition would match every request. */
function findUnknownField(value: unknown, known: readonly string[]): string | undefined {
  const unknown = Object.keys(isPlainMap(value) ? value : {}).find((name) => !known.includes(name));
  return unknown && `has the unknown field ${unknown}`;
}

/** The limits are the minimums of the CIS Kubernetes Benchmark. */
const defaults = { directory: '/var/log/kubernetes/audit', maxSize: 100, maxBackups: 10, maxAge: 30 };

/** Unlike a data directory, it may be below /var/log. */
const logDirectory = fields.absolutePath.superRefine((path, context) => {
  const message = /^\/var\/log(?:\/[\w-][\w.-]*)+\/?$/.test(path) ? undefined : checkDedicatedDirectory(path);
  const params = { fix: `use a dedicated directory, such as ${defaults.directory}` };
  if (message !== undefined) context.addIssue({ code: 'custom', message, params });
});

const settings = z.strictObject({
  policy: z
    .union([z.string(), z.record(z.string(), z.json())])
    .optional()
    .describe('your own policy, as !file PATH or as its fields; the default records every request without its body'),
  directory: logDirectory.optional().describe(`directory of audit.log; default: ${defaults.directory}`),
  maxSize: z.int().min(1).optional().describe(`size in MiB at which the log is rotated; default: ${defaults.maxSize}`),
  maxBackups: z.int().min(1).optional().describe(`number of rotated files to keep; default: ${defaults.maxBackups}`),
  maxAge: z
    .int()
    .min(0)
    .optional()
    .describe(`days to keep a rotated file, 0 for no limit; default: ${defaults.maxAge}`),
});

export const auditSetting = z.union([z.boolean(), settings]).describe('writes an audit log on each control-plane node');

type AuditSetting = z.output<typeof auditSetting>;

function resolveSettings(setting: Exclude<AuditSetting, false>) {
  const own = setting === true ? {} : setting;
  const { maxSize = defaults.maxSize, maxBackups = defaults.maxBackups, maxAge = defaults.maxAge } = own;
  return { policy: own.policy, directory: own.directory ?? defaults.directory, maxSize, maxBackups, maxAge };
}

/** Returns the directory of the audit log and the most space that it can take, or undefined if there is no log. */
export function getAuditLogSpace(setting: AuditSetting | undefined) {
  if (setting === undefined || setting === false) return undefined;
  const { directory, maxSize, maxBackups } = resolveSettings(setting);
  return { directory, mib: maxSize * (maxBackups + 1) };
}

export const audit: SecurityFeature<AuditSetting> = {
  contribute(setting) {
    if (setting === false) return {};
    const { policy, directory, maxSize, maxBackups, maxAge } = resolveSettings(setting);
    const requiredFlags = {
      'audit-log-path': `${directory}/audit.log`,
      'audit-log-maxsize': String(maxSize),
      'audit-log-maxbackup': String(maxBackups),
      'audit-log-maxage': String(maxAge),
    };
    const paths = { hostPath: directory, mountPath: directory };
    return {
      apiServer: {
        requiredFlags,
        files: { 'audit-policy.yaml': { content: renderAuditPolicy(policy), flag: 'audit-policy-file' } },
        // Rotation renames the log, so the volume must be its directory.
        volumes: [{ name: 'audit-log', ...paths, readOnly: false, pathType: 'DirectoryOrCreate' }],
      },
    };
  },

  check(setting) {
    const policy = typeof setting === 'boolean' ? undefined : setting.policy;
    // The characters of a policy that is given as fields were checked with the vars file.
    const character = typeof policy === 'string' ? findPolicyCharacter(policy) : undefined;
    if (character !== undefined) return [{ path: ['policy'], ...character }];
    if (policy === undefined) return [];
    const text = renderAuditPolicy(policy);
    const message = findPolicyProblem(text);
    const isPath = typeof policy === 'string' && /^\S+$/.test(policy);
    const fix = isPath ? `write !file ${policy}` : 'see https://kubernetes.io/docs/tasks/debug/debug-cluster/audit/';
    return message === undefined ? at(['policy'], noteIgnoredFields(text)) : [{ path: ['policy'], message, fix }];
  },
};
