import { setTimeout as sleep } from 'node:timers/promises';
import { ssh } from '../e2e/site.ts';
import type { ContainerName } from '../lab/layout.ts';

/** Deletes the data of these etcd members, and kills them so that no copy remains in memory. */
export async function destroyEtcdData(names: readonly ContainerName[]): Promise<void> {
  for (const name of names) ssh(name, 'rm -rf /var/lib/etcd/member');
  for (const name of names)
    ssh(name, 'for p in /proc/[0-9]*; do [ "$(cat $p/comm 2>/dev/null)" != etcd ] || kill -9 "${p#/proc/}"; done');
  await sleep(5_000);
}
