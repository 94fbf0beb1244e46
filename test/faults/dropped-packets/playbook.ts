import { file, main, pkg, play, playbook, tasks } from 'konverge';
import type { inventory } from './hosts.ts';

const install = tasks('install', ({ ensure }) => ensure(pkg('socat'), file('/run/k-after', { content: '' })));

await main(
  import.meta,
  playbook<typeof inventory>('dropped-packets', ({ all }) => [play('Install a package', all, [install])]),
);
