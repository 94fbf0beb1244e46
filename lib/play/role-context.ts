import type { Context, RoleContext, Step } from './role.ts';

const isComplete = (context: Context): context is RoleContext => 'failedHosts' in context && 'use' in context;

/** Adds what a hand-built context may lack: `use`, and `failedHosts` if it has only the earlier name, `lost`. */
export function toRoleContext(context: Context): RoleContext {
  if (isComplete(context)) return context;
  const use = async (step: Step): Promise<void> => {
    if (step.isFor(context.host)) await step.prepare(context.host, context.inventory).run(context);
  };
  return { use, ...context, failedHosts: context.failedHosts ?? context.lost };
}
