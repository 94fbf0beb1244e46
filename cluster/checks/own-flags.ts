import { toleratedFlag } from '../../lib/compat/kubeadm-flags.ts';
import type { Problem } from '../../lib/index.ts';
import type { ClusterCheck } from './cluster-host.ts';
import { ownFlags } from './reserved-flags.ts';

/** No flag and no field that is given freely overrules what the rest of the cluster was told. */
export const freeFlags: ClusterCheck = (hosts) =>
  hosts.flatMap(({ name: host, vars }) =>
    [...ownFlags].flatMap(([name, table]) =>
      Object.entries(table).flatMap(([flag, { why, fix, unless }]): readonly Problem[] => {
        const way = flag.split('.');
        const value = valueAt(vars.kubeadm[name], way);
        if (value === undefined || unless?.(value) === true) return [];
        const path = ['kubeadm', name, ...way];
        const note = toleratedFlag(`${name}.${flag}`, value, vars);
        return [
          note === undefined ? { path, host, message: why, fix } : { path, host, message: note, fix, severity: 'note' },
        ];
      }),
    ),
  );

function valueAt(tree: unknown, way: readonly string[]): unknown {
  const [key, ...rest] = way;
  if (key === undefined) return tree;
  if (typeof tree !== 'object' || tree === null) return undefined;
  return valueAt(Object.entries(tree).find(([name]) => name === key)?.[1], rest);
}
