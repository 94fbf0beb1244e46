// Reports leftovers: what has stayed on a host after it was removed from the vars. It removes nothing.

import { z } from 'zod';
import { type Context, defineRole, type HostSet, lines, type Step, sh } from '../../../lib/index.ts';
import { getOwn, named, type RecordEntry, roleRecord, withoutEntries } from '../../../lib/internal.ts';
import type { ClusterHost } from '../../core/topology.ts';
import type { ClusterVars } from '../../vars.ts';
import { leftoverKinds } from './kinds.ts';

const record = roleRecord('leftovers');
const entries = z.array(z.strictObject({ type: z.string(), name: z.string() }));

const leftoversVars = z.strictObject({
  wanted: entries.describe('what the vars ask for, and only a record can show later'),
  needed: entries.describe('what is in use for another reason'),
  unwanted: entries.describe("what the vars do not ask for, and is provably konverge's if it exists"),
});

const leftovers = defineRole({
  name: 'leftovers',
  vars: leftoversVars,
  async run(context, { wanted, needed, unwanted }) {
    await context.ensure(record.add(wanted));
    const [recorded, derived] = await Promise.all([record.read(context), findExisting(context, unwanted)]);
    // An unknown type comes from another release.
    const removed = withoutEntries(recorded, [...wanted, ...needed]).filter(({ type }) => getOwn(leftoverKinds, type));
    const remaining = await findExisting(context, removed);
    for (const { type, name } of [...derived, ...remaining])
      context.note(leftoverKinds[type]?.describe(name) ?? name, { id: `${type}-kept` });
    if (remaining.length < removed.length) await context.ensure(record.drop(withoutEntries(removed, remaining)));
  },
});

async function findExisting({ read }: Context, candidates: readonly RecordEntry[]): Promise<readonly RecordEntry[]> {
  if (candidates.length === 0) return [];
  const tests = candidates.map(
    ({ type, name }, i) =>
      sh`if { ${leftoverKinds[type]?.exists(name) ?? sh`false`}; } >/dev/null 2>&1; then echo ${i}; fi`,
  );
  return read({
    script: named('leftovers', lines(...tests)),
    parse: (out) => candidates.filter((_, i) => out.toString().split('\n').includes(String(i))),
    assumed: [],
  });
}

function buildVars(host: ClusterHost, controlPlane: ClusterHost | undefined): z.input<typeof leftoversVars> {
  const kinds = Object.entries(leftoverKinds).map(([type, kind]) => {
    const toEntries = (names: readonly string[] = []): RecordEntry[] => names.map((name) => ({ type, name }));
    const wanted = toEntries(kind.wanted(host, controlPlane));
    return {
      wanted: kind.known === undefined ? wanted : [],
      needed: toEntries(kind.needed?.(host, controlPlane)),
      unwanted: withoutEntries(toEntries(kind.known), wanted),
    };
  });
  return {
    wanted: kinds.flatMap(({ wanted }) => wanted),
    needed: kinds.flatMap(({ needed }) => needed),
    unwanted: kinds.flatMap(({ unwanted }) => unwanted),
  };
}

/** The roles that install what the step records. `--tags` must not run them without it. */
const installingRoles = ['package-repos', 'nerdctl', 'cni-plugins', 'control-plane-config', 'helm'];

/**
 * Returns the step that records the packages and programs of the vars, and gives a note for each one that has
 * stayed after it was removed from the vars. Run it on all hosts, before the roles that install them.
 */
export const leftoversStep = ({ hosts: [first] }: HostSet<ClusterVars>): Step<ClusterVars> =>
  leftovers.for((host: ClusterHost) => buildVars(host, first)).tagged(...installingRoles);
