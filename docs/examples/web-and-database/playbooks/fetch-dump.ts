import { fetch, main, play, playbook, tasks } from 'konverge';
import type { inventory } from '../hosts.ts';

// Each day has its own copy, so the dump of a blank host does not replace the last one of the lost host.
const today = new Date().toISOString().slice(0, 10);
const copy = fetch('/var/backups/shop/shop-latest.dump', { to: `dumps/shop-${today}.dump` });

/** Copies the newest dump to the controller. */
export const fetchDump = playbook<typeof inventory>('fetch-dump', ({ group }) => [
  play('Fetch the dump', group('db'), [tasks('dump', ({ ensure }) => ensure(copy))]),
]);

await main(import.meta, fetchDump);
