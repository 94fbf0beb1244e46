/* evidence
needs: own hosts
keepsDefaultCluster: true
covers: [lib/resources/handlers, lib/resources/services]
proves:
  Service restarts: hosts without a cluster
*/

import { beforeAll, expect, test, vi } from 'vitest';
import { changed, lab, playbook, type SiteRun, ssh } from '../e2e/site.ts';
import { installCommand } from '../lab/install.ts';
import { plainInventory, testHosts } from './plain-hosts.ts';

// When a real nginx is restarted, on a host that another tool has configured.

const [host] = testHosts('xn01');
const site = '/etc/nginx/conf.d/k.conf';
const run = (...flags: readonly string[]): SiteRun =>
  playbook('test/faults/restart-playbook.ts', ...plainInventory([host]), ...flags);
const invocation = (): string => ssh(host, 'systemctl show --value -p InvocationID nginx');
const response = (): string => ssh(host, 'curl -sS http://127.0.0.1:8099/');
const writeSite = (text: string): string => `echo 'server { listen 8099; return 200 ${text}; }' >${site}`;

async function editAndReload(): Promise<void> {
  ssh(host, `${writeSite('manual')} && systemctl reload nginx`);
  await expect.poll(response, { timeout: 20_000 }).toBe('manual');
}

function expectOnlyNote(path: string): void {
  const before = invocation();
  for (const result of [run('--check'), run()]) {
    expect([result.code, changed(result)]).toEqual([0, []]);
    expect(result.stdout).toContain(`${path} changed after nginx was started`);
  }
  expect(invocation()).toBe(before);
}

beforeAll(() => {
  lab('reset', host);
  ssh(
    host,
    `${installCommand('nginx', 'curl')} &&
rm -f /etc/nginx/sites-enabled/default && sed -i 's/^worker_processes .*/worker_processes 1;/' /etc/nginx/nginx.conf &&
systemctl restart nginx && sleep 1 && ${writeSite('managed')} && systemctl reload nginx`,
  );
});

test('the first run restarts nothing for a file that was written and reloaded since the start', () => {
  expectOnlyNote(site);
});

test.each(['without', 'with'])('a reloaded manual edit is reverted and inactive, %s a start record', async () => {
  await editAndReload();
  const expected = [`${host} nginx file ${site}`, `${host} nginx service nginx`];
  expect(changed(run('--check'))).toEqual(expected);
  expect(changed(run())).toEqual(expected);
  expect(response()).toBe('managed');
  const again = run();
  expect([again.code, changed(again)]).toEqual([0, []]);
  expect(again.stdout).not.toContain('changed after');
});

test.each([
  ['konverge', ':'],
  ['someone else', 'systemctl restart nginx'],
])('a foreign edit of another line restarts nothing after a start by %s', (_, start) => {
  ssh(host, `${start} && sleep 1 && echo '# foreign' >>/etc/nginx/nginx.conf && systemctl reload nginx`);
  expectOnlyNote('/etc/nginx/nginx.conf');
});

test.each(['without', 'with'])('a restart survives a killed run, %s a start record', async () => {
  await editAndReload();
  vi.stubEnv('KONVERGE_TEST_STEP', 'kill');
  expect(run().code).toBeNull();
  vi.stubEnv('KONVERGE_TEST_STEP', '');
  expect(response()).toBe('manual');
  expect(changed(run())).toEqual([`${host} nginx service nginx`]);
  expect(response()).toBe('managed');
});
