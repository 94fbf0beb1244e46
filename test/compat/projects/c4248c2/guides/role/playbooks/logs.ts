import { main, play, playbook } from 'konverge';
import type { inventory } from '../hosts.ts';
import { journald } from '../roles/journald/index.ts';

export const logs = playbook<typeof inventory>('logs', ({ group }) => [
  play('Journals of the databases', group('db'), [journald.for(({ vars }) => vars.journal)]),
  play('Journals of the web servers', group('web'), [journald({ maxUse: '200M', days: 7 })], { serial: 1 }),
]);

await main(import.meta, logs);
