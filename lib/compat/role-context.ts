import type { Context, RoleContext } from '../play/role.ts';

const hasFailedHosts = (context: Context): context is RoleContext => context.failedHosts !== undefined;

/** Adds `failedHosts` to a hand-built context that has only its earlier name, `lost`. */
export const toRoleContext = (context: Context): RoleContext =>
  hasFailedHosts(context) ? context : { ...context, failedHosts: context.lost };
