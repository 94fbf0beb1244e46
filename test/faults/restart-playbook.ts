// The playbook of service-restarts.test.ts. KONVERGE_TEST_STEP is `kill` to end it before the service, or `agent` for a user's service.

import { file, line, main, play, playbook, service, sh, tasks, user } from 'konverge';
import type { inventory } from '../lab/variants/shape.ts';

const step = process.env['KONVERGE_TEST_STEP'];

const nginx = tasks('nginx', async ({ ensure, read }) => {
  const site = file('/etc/nginx/conf.d/k.conf', { content: 'server { listen 8099; return 200 managed; }\n' });
  const setting = line('/etc/nginx/nginx.conf', { line: 'worker_processes 1;', match: /^worker_processes / });
  const [outcome] = await ensure(site, setting);
  if (outcome.status === 'changed' && step === 'kill') process.kill(process.pid, 'SIGKILL');
  // The offline pass ends here, so the engine does not know the service when it writes the files.
  await read({ script: sh`:`, parse: () => undefined });
  await ensure(service('nginx', { running: true, restartOn: [site, setting] }));
});

const agent = tasks('agent', async ({ ensure }) => {
  const unitFile = file('/etc/systemd/user/k-agent.service', {
    content: '[Service]\nExecStart=/bin/sleep infinity\n[Install]\nWantedBy=default.target\n',
  });
  await ensure(
    user('k-ada'),
    unitFile,
    service('k-agent', { user: 'k-ada', enabled: true, running: true, restartOn: [unitFile] }),
  );
});

await main(
  import.meta,
  playbook<typeof inventory>('restarts', ({ all }) => [play('Services', all, [step === 'agent' ? agent : nginx])]),
);
