import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { roleNames } from '../../scripts/roles.ts';
import { findCycles } from './cycles.ts';
import { importsOf, root, sourceDirs, sources, specifiers, valueImportsOf } from './imports.ts';
import { findViolation } from './layers.ts';

const files = [...sources(sourceDirs), 'hosts.ts'];

test('every import respects the layers', () => {
  // A migration converts stored data to today's types, which higher layers declare.
  const violations = files.flatMap((file) =>
    (file.startsWith('lib/migrations/') ? valueImportsOf(file) : importsOf(file)).flatMap((target) => {
      const reason = findViolation(file, target);
      return reason === undefined ? [] : [`${file} imports ${target}: ${reason}`];
    }),
  );
  expect(violations).toEqual([]);
  expect(files.length).toBeGreaterThan(10);
});

test('the top level has at most 15 folders beside those of git and GitHub', () => {
  // A unit test cannot run git. `.gitignore` names each untracked folder of the top level literally.
  const ignored = readFileSync(join(root, '.gitignore'), 'utf8')
    .split('\n')
    .map((line) => line.replaceAll(/^\/|\/$/g, ''));
  const folders = readdirSync(root, { withFileTypes: true })
    .filter((entry) => entry.isDirectory() && !entry.name.startsWith('.git') && !ignored.includes(entry.name))
    .map(({ name }) => name);
  expect(folders).toContain('commands');
  expect(folders.length).toBeLessThanOrEqual(15);
});

test('no roles import each other, directly or through other roles', () => {
  const uses = (role: string): string[] =>
    sources([`roles/${role}`])
      .flatMap(importsOf)
      .flatMap((target) => /^roles\/([^/]+)\//.exec(target)?.[1] ?? [])
      .filter((other) => other !== role);
  const isInCycle = (role: string): boolean => {
    const reached = new Set(uses(role));
    for (const other of reached) for (const next of uses(other)) reached.add(next);
    return reached.has(role);
  };
  expect(roleNames().filter(isInCycle)).toEqual([]);
  expect(uses('local-haproxy')).toContain('haproxy');
});

test('no features import each other, directly or through other features', () => {
  const featureOf = (file: string): string[] => /^cluster\/features\/([^/.]+)/.exec(file)?.slice(1) ?? [];
  const uses = new Map<string, string[]>();
  for (const file of files) {
    for (const feature of featureOf(file)) {
      const others = importsOf(file)
        .flatMap(featureOf)
        .filter((other) => other !== feature);
      uses.set(feature, [...(uses.get(feature) ?? []), ...others]);
    }
  }
  expect(findCycles(uses)).toEqual([]);
  expect(uses.get('firewall')).toContain('endpoint');
});

test('lib has no loose files apart from its entry points', () => {
  expect(files.filter((file) => /^lib\/[^/]+$/.test(file))).toEqual(['lib/index.ts', 'lib/internal.ts']);
});

test('konverge/roles exports every role', () => {
  const imported = importsOf('entries/roles.ts').filter((file) => file.startsWith('roles/'));
  expect(imported).toEqual(roleNames().map((role) => `roles/${role}/index.ts`));
});

test('every import names an existing file', () => {
  const missing = files.flatMap((file) =>
    importsOf(file)
      .filter((target) => /\.(ts|json)$/.test(target) && !existsSync(join(root, target)))
      .map((target) => `${file} → ${target}`),
  );
  expect(missing).toEqual([]);
});

test.each([
  ['lib/resources/file.ts', 'lib/connection/session.ts'],
  ['lib/resources/file.ts', 'lib/select/batches.ts'],
  ['lib/resources/file.ts', 'node:fs/promises'],
  ['lib/select/batches.ts', 'lib/play/play.ts'],
  ['lib/select/batches.ts', 'node:child_process'],
  ['lib/inventory/load.ts', 'lib/resources/contract.ts'],
  ['lib/connection/ssh.ts', 'lib/report/events.ts'],
  ['lib/report/live.ts', 'lib/connection/session.ts'],
  ['lib/report/live.ts', 'lib/cli/main.ts'],
  ['lib/cli/main.ts', 'lib/index.ts'],
  ['lib/cli/main.ts', 'listr2'],
  ['lib/cli/main.ts', 'node-ssh'],
  ['lib/report/live.ts', 'zx'],
  ['lib/core/errors.ts', 'lib/resources/contract.ts'],
  ['lib/migrations/former-values.ts', 'lib/resources/contract.ts'],
  ['roles/chrony/index.ts', 'lib/resources/file.ts'],
  ['roles/chrony/index.ts', 'playbooks/site.ts'],
  ['roles/chrony/index.ts', 'ejs'],
  ['roles/chrony/index.ts', 'entries/cluster.ts'],
  ['roles/restore/index.ts', 'roles/etcd/install.ts'],
  ['roles/restore/index.ts', 'roles/etcd/internal.ts'],
  ['cluster/vars.ts', 'roles/sysctl/vars.ts'],
  ['commands/status/snapshot.ts', 'roles/verify/data-plane/index.ts'],
  ['entries/roles.ts', 'roles/etcd/internal.ts'],
  ['kube/paths.ts', 'commands/init/flags.ts'],
  ['lib/cli/main.ts', 'commands/hooks.ts'],
  ['kube/paths.ts', 'roles/chrony/index.ts'],
  ['lib/resources/image.ts', 'kube/paths.ts'],
  ['lib/ansible/ignored-vars.ts', 'commands/import-kubespray/translate.ts'],
  ['playbooks/site.ts', 'lib/play/play.ts'],
  ['playbooks/site.ts', 'lib/internal.ts'],
  ['playbooks/site.ts', 'roles/etcd/peers.ts'],
  ['playbooks/status.ts', 'zod'],
  ['cluster/core/topology.ts', 'cluster/features/dns.ts'],
  ['cluster/features/dns.ts', 'cluster/checks/index.ts'],
  ['cluster/features/dns.ts', 'commands/status/index.ts'],
  ['hosts.ts', 'playbooks/site.ts'],
  ['applications/postgres/user.ts', 'lib/internal.ts'],
  ['applications/postgres/user.ts', 'applications/mysql/user.ts'],
  ['lib/index.ts', 'applications/postgres/index.ts'],
])('%s must not import %s', (file, target) => {
  expect(findViolation(file, target)).toBeTypeOf('string');
});

test.each([
  ['playbooks/site.ts', 'entries/roles.ts'],
  ['playbooks/site.ts', 'hosts.ts'],
  ['applications/postgres/user.ts', 'lib/index.ts'],
  ['roles/chrony/index.ts', 'lib/index.ts'],
  ['roles/chrony/index.ts', 'lib/internal.ts'],
  ['roles/restore/index.ts', 'roles/etcd/index.ts'],
  ['roles/chrony/index.ts', 'zod'],
  ['cluster/vars.ts', 'roles/chrony/index.ts'],
  ['commands/rotate-ca/etcd.ts', 'roles/etcd/internal.ts'],
  ['lib/index.ts', 'lib/resources/file.ts'],
  ['lib/cli/main.ts', 'lib/connection/ssh.ts'],
  ['lib/connection/target.ts', 'lib/inventory/types.ts'],
  ['lib/report/live.ts', 'listr2'],
  ['lib/report/json.ts', 'lib/migrations/former-values.ts'],
  ['lib/select/pattern-items.ts', 'node:net'],
  ['lib/resources/file.ts', 'lib/script/sh.ts'],
])('%s may import %s', (file, target) => {
  expect(findViolation(file, target)).toBeUndefined();
});

test('specifiers finds every form of import, and ignores comments and strings', () => {
  const source = `
    import a, { b } from 'a';
    import type { c } from "c";
    import {
      d,
    } from './d.ts';
    export * from './e.ts';
    export { f } from './f.ts';
    import 'g';
    const h = await import('h');
    // import 'no1';
    /* import 'no2'; */
    const text = "from 'no3'";
    export const from = 'no4';
  `;
  expect(specifiers(source)).toEqual(['a', 'c', './d.ts', './e.ts', './f.ts', 'g', 'h']);
});
