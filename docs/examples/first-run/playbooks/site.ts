import { main, play, playbook } from 'konverge';
import type { inventory } from '../hosts.ts';
import { app } from '../roles/app.ts';

await main(
  import.meta,
  playbook<typeof inventory>('site', ({ all }) => [play('Configure the app', all, [app.for(({ vars }) => vars)])]),
);
