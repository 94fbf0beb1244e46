import { fetch, main, play, playbook, tasks } from 'konverge';
import type { inventory } from '../hosts.ts';

const copy = fetch('/var/backups/shop/shop-latest.dump', { to: 'dumps/shop.dump' });

/** Copies the newest dump to the controller. */
export const fetchDump = playbook<typeof inventory>('fetch-dump', ({ group }) => [
  play('Fetch the dump', group('db'), [tasks('dump', ({ ensure }) => ensure(copy))]),
]);

await main(import.meta, fetchDump);
