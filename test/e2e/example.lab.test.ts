/* evidence
needs: own hosts
keepsDefaultCluster: false
covers:
  [applications/certificates, applications/postgres, docs/examples/web-and-database, lib/resources/accounts,
   lib/resources/files, lib/resources/handlers, lib/resources/packages, lib/resources/services]
proves:
  Example project: hosts without a cluster
*/

import { beforeAll, expect, test } from 'vitest';
import { countStarts, exampleHosts, fetchPages, runExample, showPassword, startExample } from './example-project.ts';
import { changed, expectSuccess, predictedChanges, ssh } from './site.ts';

// Runs before the cluster tests, which reset the hosts. test/faults/example-changes.lab.test.ts has the later changes.

const onEach = (command: string) => exampleHosts.map((host) => ssh(host, command));

beforeAll(startExample);

test('--check lists what the run then does, and the shop reads its database over verified TLS', () => {
  const check = expectSuccess('site --check', runExample('site', '--check', '--diff'));
  const run = expectSuccess('site', runExample('site', '--diff'));

  const { certain, dependent } = predictedChanges(check);
  expect(changed(run).filter((change) => !dependent.includes(change))).toEqual(certain);
  expect(check.stdout + run.stdout).not.toContain(showPassword('blue'));

  expect(fetchPages()).toEqual(['Teapot', 'Teapot']);
  expect(onEach('su alice -c "sudo -n id -u"; sshd -T | grep ^maxauthtries')).toEqual(
    exampleHosts.map(() => '0\nmaxauthtries 4'),
  );
});

test('a second run changes nothing', () => {
  const run = runExample('site');

  expect([run.code, changed(run)]).toEqual([0, []]);
  expect(onEach(countStarts)).toEqual(['2', '2']);
});
