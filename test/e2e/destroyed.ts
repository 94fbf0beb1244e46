import { setTimeout as sleep } from 'node:timers/promises';
import type { HostName } from '../lab/layout.ts';
import { on } from './site.ts';

/** The data of these members of etcd are gone, and nobody has them in memory. */
export async function destroyed(names: readonly HostName[]): Promise<void> {
  for (const name of names) on(name, 'rm -rf /var/lib/etcd/member');
  for (const name of names)
    on(name, 'for p in /proc/[0-9]*; do [ "$(cat $p/comm 2>/dev/null)" != etcd ] || kill -9 "${p#/proc/}"; done');
  await sleep(5_000);
}
