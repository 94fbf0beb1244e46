import type { input, ZodObject } from 'zod';
import { badInput, type KonvergeError } from '../core/errors.ts';
import { findInventoryOf } from '../inventory/host-inventory.ts';
import { findExposedSecrets } from '../inventory/load-host.ts';
import { abbreviateNames, type LocatedProblem, listValueProblems } from '../inventory/problems.ts';
import { schemaProblems } from '../inventory/schema-problems.ts';
import { formatOrigin, toPlainValue } from '../inventory/tree.ts';
import type { HostView } from '../inventory/types.ts';
import { assertKnown } from '../inventory/unknown-vars.ts';

/**
 * Selects the vars of a ported role from an Ansible inventory: `motdRole.for(roleVars(motdVars))`. The role applies its
 * own defaults. The option `roleVars` of `fromAnsible` must list the schema for the host.
 */
export function roleVars<S extends ZodObject>(schema: S): (host: HostView) => input<S>;
export function roleVars(schema: ZodObject): (host: HostView) => unknown {
  return (host) => {
    const { source, overrides } = findInventoryOf(host) ?? {};
    const tree = source?.readRoleVars?.(host.name, schema, overrides);
    // A host of `defineInventory` or of a test has no other vars.
    if (tree === undefined) return host.vars;
    const declared = new Set(source?.listRoleVarNames?.(host.name));
    const missing = Object.keys(schema.shape).filter((name) => !declared.has(name));
    if (missing.length > 0)
      throw badInput(`the inventory does not declare these vars for the host: ${abbreviateNames(missing)}`, {
        fix: "list the role's schema in `roleVars` of hosts.ts, with `hosts` that include this host",
      });
    for (const [name, value] of tree.entries) assertKnown(host.name, name, value);
    const unevaluated = listValueProblems(tree);
    if (unevaluated.length > 0) throw toError(unevaluated);
    const vars = toPlainValue(tree);
    const { data, error } = schema.safeParse(vars);
    // The step may add a missing var. The role parses the result again.
    const issues = (error?.issues ?? []).filter(({ path }) => tree.entries.has(String(path[0])));
    if (issues.length > 0)
      throw toError(
        schemaProblems(issues, tree, schema, host.name),
        "if the value works with Ansible, change the role's schema to accept it",
      );
    const exposed = findExposedSecrets(data, tree, []);
    if (exposed.length > 0) throw toError(exposed);
    return vars;
  };
}

function toError(problems: readonly LocatedProblem[], ...firstFixes: readonly string[]): KonvergeError {
  const lines = problems.map(({ origin, path, message }) => `${formatOrigin(origin)}  ${path.join('.')}: ${message}`);
  const fixes = new Set(problems.map(({ fix }) => fix));
  return badInput(lines.join('\n'), {
    fix: [...firstFixes, [...fixes].join('\n')].join('; otherwise '),
    ...(problems[0] && { place: { at: formatOrigin(problems[0].origin) } }),
  });
}
