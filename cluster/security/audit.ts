import { z } from 'zod';
import { fields } from '../../lib/index.ts';
import { checkDedicatedDirectory } from '../../lib/internal.ts';
import { findPolicyCharacter, findPolicyProblem, renderAuditPolicy } from './audit-policy.ts';
import type { Feature } from './feature.ts';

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

export const audit: Feature<AuditSetting> = {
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
    const message = policy === undefined ? undefined : findPolicyProblem(renderAuditPolicy(policy));
    const isPath = typeof policy === 'string' && /^\S+$/.test(policy);
    const fix = isPath ? `write !file ${policy}` : 'see https://kubernetes.io/docs/tasks/debug/debug-cluster/audit/';
    return message === undefined ? [] : [{ path: ['policy'], message, fix }];
  },
};
