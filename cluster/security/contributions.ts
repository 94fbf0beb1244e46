import { builtInVars } from '../../compat/redefined-vars.ts';
import type { Problem } from '../../lib/index.ts';
import type { AddonVars } from '../addons/preset.ts';
import { audit } from './audit.ts';
import type { ComponentFilesVar } from './component-files.ts';
import { encryption } from './encryption.ts';
import type { Contribution, Feature } from './feature.ts';
import { oidc } from './oidc.ts';
import { podSecurity } from './pod-security.ts';
import { profile } from './profile.ts';
import { getSecuritySetting, type Security } from './schema.ts';

export interface SecurityVars extends AddonVars {
  readonly security?: Security | undefined;
  readonly componentFiles?: ComponentFilesVar;
}

/** A var that adds to the components. */
export interface Source {
  readonly path: readonly string[];
  readonly contribution: Contribution;
  readonly check: () => readonly Problem[];
}

/** Lists the features that are set, followed by the operator's own files. */
export function listSources(given: SecurityVars): readonly Source[] {
  const vars = builtInVars(given);
  const context = { vars, profile: vars.security?.profile };
  function source<Setting>(name: string, feature: Feature<Setting>, setting: Setting | true | undefined): Source[] {
    if (setting === undefined) return [];
    const contribution = feature.contribute(setting, context);
    return [{ path: ['security', name], contribution, check: () => feature.check?.(setting, context) ?? [] }];
  }
  const own = Object.entries(vars.componentFiles ?? {}).map(([component, files]) => [component, { files }]);
  return [
    ...source('profile', profile, vars.security?.profile),
    ...source('encryption', encryption, getSecuritySetting(vars, 'encryption')),
    ...source('audit', audit, getSecuritySetting(vars, 'audit')),
    ...source('podSecurity', podSecurity, getSecuritySetting(vars, 'podSecurity')),
    ...source('oidc', oidc, vars.security?.oidc),
    { path: ['componentFiles'], contribution: Object.fromEntries(own), check: () => [] },
  ];
}
