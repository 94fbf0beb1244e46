/* evidence
needs: own hosts
keepsDefaultCluster: false
covers:
  [docs/examples/web-and-database, lib/resources/accounts, lib/resources/files, lib/resources/handlers,
   lib/resources/packages, lib/resources/services]
proves:
  Example project: hosts without a cluster
*/

import { beforeAll, expect, test, vi } from 'vitest';
import { countReloads, createCertificate, exampleHosts, fetchPage, runExample } from './example-project.ts';
import { changed, lab, predictedChanges, ssh } from './site.ts';

// Runs before the cluster tests, which reset the hosts. Set KONVERGE_LAB_SYSTEMS=mn03=el9 to include the RHEL family.

let keyLine = '';
const onEach = (command: string) => exampleHosts.map((host) => ssh(host, command));

beforeAll(() => {
  lab('reset', ...exampleHosts);
  keyLine = createCertificate();
});

test('--check lists what the run then does, and the key appears in no output', () => {
  const check = runExample('site', '--check', '--diff');
  const run = runExample('site', '--diff');
  expect([check.failures, run.failures, run.code]).toEqual([[], [], 0]);
  const { certain, dependent } = predictedChanges(check);
  expect(changed(run)).toEqual([...certain, ...dependent].toSorted());
  expect(check.stdout + run.stdout).not.toContain(keyLine);
  for (const page of onEach(`${fetchPage('/')}; ${fetchPage('/metrics')}`))
    expect(page).toMatch(/Welcome[^]*node_load1/);
  expect(onEach('su alice -c "sudo -n id -u"; sshd -T | grep ^maxauthtries')).toEqual(
    exampleHosts.map(() => '0\nmaxauthtries 4'),
  );
});

test('a second run changes nothing', () => {
  const run = runExample('site');
  expect([run.code, changed(run)]).toEqual([0, []]);
  expect(onEach(countReloads('nginx'))).toEqual(['1', '1']);
});

test('a certificate that nginx rejects is rolled back on the first host and reaches no other', () => {
  const certificate = process.env['SITE_CERTIFICATE'];
  vi.stubEnv('SITE_CERTIFICATE', 'not a certificate');
  const rejected = runExample('site');
  expect(rejected.failures).toMatchObject([{ host: 'mn02', error: { code: 'CommandFailed' } }]);
  expect(onEach(`nginx -t 2>/dev/null && ${countReloads('nginx')}`)).toEqual(['1', '1']);
  vi.stubEnv('SITE_CERTIFICATE', certificate);
  expect(changed(runExample('site'))).toEqual([]);
});
