import { z } from 'zod';
import { builtInVars } from '../../compat/redefined-vars.ts';
import { auditSetting } from './audit.ts';
import { encryptionSetting } from './encryption.ts';
import { oidcSetting } from './oidc.ts';
import { podSecuritySetting } from './pod-security.ts';
import { cisExceptionsSetting, profileSetting } from './profile.ts';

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
  const settings = builtInVars(vars).security;
  return settings?.[name] ?? (settings?.profile === undefined ? undefined : true);
}
