import { httpCheck, main, play, playbook, reboot, tasks } from 'konverge';
import type { inventory } from '../hosts.ts';

const oneAtATime = { serial: 1, anyErrorsFatal: true };

/** Reboots the hosts whose operating system asks for it. A web server must answer again before the next one goes down. */
export const rollingReboot = playbook<typeof inventory>('reboot', ({ group }) => [
  play('Reboot the database host', group('db'), [tasks('reboot', ({ ensure }) => ensure(reboot()))], oneAtATime),
  play(
    'Reboot the web servers',
    group('web'),
    [tasks('reboot', ({ ensure }) => ensure(reboot(), httpCheck('https://127.0.0.1/', { insecure: true })))],
    oneAtATime,
  ),
]);

await main(import.meta, rollingReboot);
