import { inventory } from './kubernetes-hosts.ts';

export const etcdMachines = inventory.slice(0, 3).map(({ name, address }) => ({ name, address }));

/** Returns the output of the probe `etcd-comparison` for a text such as `diverged odd good down`. */
export function comparisonOutput(text: string): string {
  const [verdict, ...standings] = text.split(' ');
  const rows = standings.flatMap((standing, index) =>
    standing === 'down' ? [] : `member https://${etcdMachines[index]?.address}:2379 ${standing} 1 100 1 7`,
  );
  return [...rows, `verdict ${verdict}`].join('\n');
}
