import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { roleNames } from '../../scripts/generate/role-readmes.ts';
import { houses, importsOf, root, sources, specifiers } from './imports.ts';
import { isVague, offence } from './layers.ts';

const files = [...sources(houses), ...['hosts.ts'].filter((file) => existsSync(join(root, file)))];

test('arrows only point down', () => {
  const offences = files.flatMap((file) =>
    importsOf(file).flatMap((target) => {
      const why = offence(file, target);
      return why === undefined ? [] : [`${file} imports ${target}: ${why}`];
    }),
  );
  expect(offences).toEqual([]);
  expect(files.length).toBeGreaterThan(10);
});

test('konverge/roles shows every role', () => {
  expect(importsOf('roles/index.ts')).toEqual(roleNames().map((role) => `roles/${role}/index.ts`));
});

test('every import names a file that exists', () => {
  const missing = files.flatMap((file) =>
    importsOf(file)
      .filter((target) => /\.(ts|json)$/.test(target) && !existsSync(join(root, target)))
      .map((target) => `${file} → ${target}`),
  );
  expect(missing).toEqual([]);
});

test('no file has a vague name', () => {
  expect(sources([...houses, 'test']).filter((file) => isVague(file))).toEqual([]);
});

test.each([
  ['lib/resources/file.ts', 'lib/connection/session.ts'],
  ['lib/resources/file.ts', 'lib/select/tags.ts'],
  ['lib/resources/file.ts', 'node:fs/promises'],
  ['lib/select/tags.ts', 'lib/play/play.ts'],
  ['lib/select/tags.ts', 'node:child_process'],
  ['lib/inventory/load.ts', 'lib/resources/contract.ts'],
  ['lib/connection/ssh.ts', 'lib/report/events.ts'],
  ['lib/report/live/index.ts', 'lib/connection/session.ts'],
  ['lib/report/live/index.ts', 'lib/cli/main.ts'],
  ['lib/cli/main.ts', 'lib/index.ts'],
  ['lib/cli/main.ts', 'listr2'],
  ['lib/cli/main.ts', 'node-ssh'],
  ['lib/report/live/index.ts', 'zx'],
  ['lib/core/errors.ts', 'lib/resources/contract.ts'],
  ['roles/chrony/index.ts', 'lib/resources/file.ts'],
  ['roles/chrony/index.ts', 'roles/etcd/members.ts'],
  ['roles/chrony/index.ts', 'playbooks/site.ts'],
  ['roles/chrony/index.ts', 'ejs'],
  ['cluster/schema/index.ts', 'roles/chrony/vars.ts'],
  ['roles/chrony/index.ts', 'cluster/index.ts'],
  ['roles/chrony/index.ts', 'lib/kubernetes/paths.ts'],
  ['lib/kubernetes/paths.ts', 'lib/script/sh.ts'],
  ['playbooks/site.ts', 'lib/play/play.ts'],
  ['playbooks/status.ts', 'zod'],
  ['hosts.ts', 'playbooks/site.ts'],
])('%s must not import %s', (file, target) => {
  expect(offence(file, target)).toBeTypeOf('string');
});

test.each([
  ['playbooks/site.ts', 'roles/chrony/index.ts'],
  ['playbooks/site.ts', 'hosts.ts'],
  ['roles/chrony/index.ts', 'lib/index.ts'],
  ['roles/chrony/index.ts', 'roles/chrony/paths.ts'],
  ['roles/kubeadm-join/index.ts', 'roles/kubeadm-init/index.ts'],
  ['roles/chrony/index.ts', 'zod'],
  ['cluster/schema/index.ts', 'roles/chrony/index.ts'],
  ['lib/index.ts', 'lib/resources/file.ts'],
  ['lib/cli/main.ts', 'lib/connection/ssh.ts'],
  ['lib/connection/target.ts', 'lib/inventory/types.ts'],
  ['lib/report/live/index.ts', 'listr2'],
  ['lib/select/pattern-items.ts', 'node:net'],
  ['lib/resources/file.ts', 'lib/script/sh.ts'],
])('%s may import %s', (file, target) => {
  expect(offence(file, target)).toBeUndefined();
});

test('every way to import is seen, comments are not', () => {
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

test('vague names', () => {
  expect(['lib/utils/x.ts', 'lib/common.ts', 'test/helpers/a.ts'].filter((path) => isVague(path))).toHaveLength(3);
  expect(isVague('lib/select/tags.ts')).toBe(false);
});
