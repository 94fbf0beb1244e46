/* evidence
needs: own hosts
keepsDefaultCluster: true
covers: [docs/examples, lib/state, starter/plain]
proves:
  An update of konverge is no drift: hosts without a cluster
*/

import { cpSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, test, vi } from 'vitest';
import { buildLastRelease, hasLastRelease, lastRelease } from '../compat/releases.ts';
import { createRepository, exampleHosts } from '../lab/ansible-repository.ts';
import { hostEntry } from '../lab/host-entry.ts';
import { setVars } from '../lab/quick-start.ts';
import { ansibleEnvironment } from '../support/ansible.ts';
import { createSecrets, useKonverge } from './example-project.ts';
import { changed, expectSuccess, lab, ssh } from './site.ts';

// The previous release converges its own example projects. The checkout must then find nothing to change.
// The scenario previous-release does the same for a cluster.

const hosts = Object.values(exampleHosts);
const host = exampleHosts.web_01;
const work = mkdtempSync(join(tmpdir(), 'konverge-update-'));

/** Copies a project, and puts the lab host into each of its groups in place of the example's machines. */
function copyProject(source: string): string {
  const folder = mkdtempSync(join(work, 'project-'));
  cpSync(source, folder, { recursive: true });
  cpSync(join(source, 'hosts.ts'), join(folder, 'example-hosts.ts'));

  const { address, ssh: login } = hostEntry(host);
  writeFileSync(
    join(folder, 'hosts.ts'),
    `import { inventory as example } from './example-hosts.ts';
export const inventory = {
  ...example,
  hosts: { ${host}: ${JSON.stringify({ address, ssh: login })} },
  groups: Object.fromEntries(Object.keys(example.groups).map((group) => [group, ['${host}']])),
};`,
  );
  return folder;
}

interface Example {
  /** Returns the folder of a project that is ready to run. */
  readonly prepare: (source: string, konverge: string) => string;
  /** A manual edit on the host, with which the check must fail. */
  readonly edit: string;
}

const examples: Readonly<Record<string, Example>> = {
  'starter/plain': {
    prepare(source) {
      const folder = copyProject(source);
      setVars(folder, { base: { packages: ['rsync'] } });
      return folder;
    },
    edit: 'echo edited >>/etc/motd',
  },
  'docs/examples/first-run': {
    prepare(source) {
      const folder = copyProject(source);
      setVars(folder, { dir: '/opt' });
      return folder;
    },
    edit: 'echo edited >>/opt/app.conf',
  },
  'docs/examples/web-and-database': {
    prepare(source, konverge) {
      const folder = copyProject(source);
      useKonverge(folder, konverge);
      createSecrets(folder, konverge);
      return folder;
    },
    edit: 'systemctl stop nginx',
  },
  'docs/examples/ansible-repository': {
    prepare(source) {
      for (const each of hosts) ssh(each, 'apt-get update -qq && apt-get install -qqy python3 openssl');
      for (const [name, value] of Object.entries(ansibleEnvironment())) vi.stubEnv(name, value);
      vi.stubEnv('ANSIBLE_SSH_CONTROL_PATH_DIR', work);

      const repository = createRepository(work, source);
      repository.migrate();
      return repository.folder;
    },
    edit: 'echo edited >>/etc/motd',
  },
};

afterAll(() => rmSync(work, { recursive: true }));

describe.runIf(hasLastRelease())(`an update from ${lastRelease}`, () => {
  let previous = '';

  beforeAll(async () => {
    previous = await buildLastRelease();
  });
  afterAll(() => void lab('stop', ...hosts));

  test('is tested with each example project of that release', () => {
    const folders = readdirSync(join(previous, 'docs/examples')).map((name) => `docs/examples/${name}`);
    expect(Object.keys(examples)).toEqual(expect.arrayContaining(folders));
  });

  describe.each(Object.entries(examples))('%s', (path, { prepare, edit }) => {
    beforeEach(() => void lab('reset', ...hosts));

    test('is no drift, and a manual edit still is', () => {
      const project = prepare(join(previous, path), previous);

      const before = useKonverge(project, previous);
      expect(changed(expectSuccess('site', before('site')))).not.toEqual([]);

      const after = useKonverge(project, resolve('.'));
      const check = after('site', '--check', '--exit-code');
      expect(changed(check)).toEqual([]);
      expect(expectSuccess('site --check --exit-code', check).resources).not.toEqual([]);

      ssh(host, edit);
      expect(after('site', '--check', '--exit-code').code).toBe(5);
    });
  });
});
