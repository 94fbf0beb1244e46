import { warn } from '../core/warning.ts';
import type { Cluster, Play, Playbook } from '../play/play.ts';

/** Builds the plays, and notes each one that does not run because its group is empty and not optional. */
export function buildPlays<G extends string, V>(book: Playbook<G, V>, cluster: Cluster<G, V>): readonly Play<V>[] {
  const emptyGroups = new Map<Play<V>['hosts'], string>();
  const plays = book.build({
    ...cluster,
    group(...names) {
      const set = cluster.group(...names);
      const required = names.filter((name) => !book.optional?.includes(name));
      if (set.hosts.length === 0 && required.length > 0) emptyGroups.set(set.hosts, required.join(', '));
      return set;
    },
  });
  for (const { title, hosts } of plays) {
    const groups = emptyGroups.get(hosts);
    if (groups === undefined) continue;
    const fix = "if that is intended, list the group in the playbook's option `optional`";
    warn(`the play "${title}" does not run, because there is no host in ${groups}; ${fix}`, 'empty-group');
  }
  return plays;
}
