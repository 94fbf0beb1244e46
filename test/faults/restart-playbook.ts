// The playbook of service-restarts.lab.test.ts. With KONVERGE_TEST_STEP=kill, it is killed before it reaches the service.

import { file, line, main, play, playbook, service, sh, tasks } from 'konverge';
import type { inventory } from '../lab/variants/plain.ts';

const nginx = tasks('nginx', async ({ ensure, read }) => {
  const site = file('/etc/nginx/conf.d/k.conf', { content: 'server { listen 8099; return 200 managed; }\n' });
  const setting = line('/etc/nginx/nginx.conf', { line: 'worker_processes 1;', match: /^worker_processes / });
  const [outcome] = await ensure(site, setting);
  if (outcome.status === 'changed' && process.env['KONVERGE_TEST_STEP'] === 'kill')
    process.kill(process.pid, 'SIGKILL');
  // The offline pass ends here, so the engine does not know the service when it writes the files.
  await read({ script: sh`:`, parse: () => undefined });
  await ensure(service('nginx', { running: true, restartOn: [site, setting] }));
});

await main(
  import.meta,
  playbook<typeof inventory>('restarts', ({ all }) => [play('nginx', all, [nginx])]),
);
