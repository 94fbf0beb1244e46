import { z } from 'zod';
import { componentFileName, fileContent } from '../../../kube/kubeadm/component-files.ts';
import { fields, isSecret, secret } from '../../../lib/index.ts';
import { auditSetting } from './audit.ts';
import { oidcSetting } from './oidc.ts';
import { podSecuritySetting } from './pod-security.ts';
import { cisExceptionsSetting, profileSetting } from './profile.ts';

const encryptionSetting = z
  .boolean()
  .describe(
    'true encrypts Secrets in etcd, and false decrypts them; default: true, but a running cluster stays as it is',
  );

export const security = z
  .strictObject({
    profile: profileSetting.optional(),
    cisExceptions: cisExceptionsSetting.optional(),
    encryption: encryptionSetting.optional(),
    audit: auditSetting.optional(),
    podSecurity: podSecuritySetting.optional(),
    oidc: oidcSetting.optional(),
  })
  .optional()
  .describe('hardening of the cluster');

export type Security = NonNullable<z.output<typeof security>>;

/** Returns the value of `security.NAME`. A profile enables each feature that is unset and needs no settings. */
export function getSecuritySetting<Name extends 'encryption' | 'audit' | 'podSecurity'>(
  vars: { readonly security?: Security | undefined },
  name: Name,
): Security[Name] | true | undefined {
  const settings = vars.security;
  return settings?.[name] ?? (settings?.profile === undefined ? undefined : true);
}

const file = z
  .strictObject({
    content: fileContent.describe('the text, usually as !file PATH'),
    flag: fields
      .pattern(/^[a-z0-9][a-z0-9-]*$/, 'is not the name of a flag without its dashes', 'token-auth-file')
      .optional()
      .describe('the flag to set to the path of the file'),
    secret: z.boolean().optional().describe('hides the content in all output; an encrypted value is always hidden'),
  })
  .overwrite((entry) =>
    entry.secret === true && !isSecret(entry.content) ? { ...entry, content: secret(entry.content) } : entry,
  );

const files = z.record(componentFileName, file).optional();

export const componentFiles = z
  .strictObject({
    apiServer: files.describe('mounted in /etc/kubernetes/files/kube-apiserver'),
    controllerManager: files.describe('mounted in /etc/kubernetes/files/kube-controller-manager'),
    scheduler: files.describe('mounted in /etc/kubernetes/files/kube-scheduler'),
    etcd: files.describe('files of stacked etcd'),
    kubelet: files.describe('files of the kubelet'),
  })
  .optional()
  .describe('files that the flags of a component name, by file name; a change restarts the component');

export type ComponentFilesVar = z.output<typeof componentFiles>;
