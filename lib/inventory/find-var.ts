import type { ShownVar } from './show-vars.ts';

/**
 * The var that a role complains of, as the operator wrote it. Roles know their own names for things: it is looked up among the
 * vars of the role's section (`containerd.extra` for the role containerd), then among those that stand alone, by being named in
 * the complaint. undefined = nothing that anybody wrote.
 */
export function findVarInMessage(vars: readonly ShownVar[], role: string, complaint: string): ShownVar | undefined {
  const section = role.replaceAll(/-(.)/g, (_, letter: string) => letter.toUpperCase());
  const words = new Set(complaint.match(/[A-Za-z][A-Za-z0-9]*/g));
  const written = vars.filter(({ origin }) => origin !== 'default');
  const named = (each: ShownVar): boolean => words.has(each.path.split('.').at(-1) ?? '');
  return (
    written.find((each) => each.path.startsWith(`${section}.`) && named(each)) ??
    written.find((each) => !each.path.includes('.') && named(each))
  );
}
