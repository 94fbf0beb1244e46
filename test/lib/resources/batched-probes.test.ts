import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { secret } from '../../../lib/core/secret.ts';
import type { AnyResource } from '../../../lib/resources/contract.ts';
import { absent } from '../../../lib/resources/files/absent.ts';
import { download } from '../../../lib/resources/files/download.ts';
import { file } from '../../../lib/resources/files/file.ts';
import { line } from '../../../lib/resources/files/line.ts';
import { manifest } from '../../../lib/resources/manifests/manifest.ts';
import { pkg, pkgAbsent } from '../../../lib/resources/packages/package.ts';
import { service } from '../../../lib/resources/services/service.ts';
import { sysctls } from '../../../lib/resources/system/sysctls.ts';
import { sh } from '../../../lib/script/sh.ts';
import { probeOn, type RunEnvironment, runOn, type Shell, shells, tempDir } from '../../support/resource-harness.ts';
import { withSystemd } from './systemd.ts';

/** The states of resources whose questions are asked as one. */
async function statesTogether(shell: Shell, resources: readonly AnyResource[], surroundings?: RunEnvironment) {
  const scripts = resources.map(({ probe }) => probe.script);
  const kinds = new Set(scripts.map(({ kind }) => kind));
  const [kind] = kinds;
  if (kind === undefined || kinds.size > 1) throw new Error('these are not of one kind');
  const { script, answers } = kind(scripts);
  const { code, stdout } = await runOn(shell, script, surroundings);
  expect(code).toBe(0);
  return resources.map(({ probe }, i) => probe.parse(answers(stdout)?.[i] ?? Buffer.from('no answer')));
}

async function expectAsAlone(shell: Shell, resources: readonly AnyResource[], surroundings?: RunEnvironment) {
  const alone = await Promise.all(resources.map((each) => probeOn(shell, each, surroundings)));
  expect(await statesTogether(shell, resources, surroundings)).toEqual(alone);
}

test('services, by systemd itself', async () => {
  const it = await withSystemd({
    '/etc/systemd/system/first.service': '[Service]\nExecStart=/bin/sleep infinity\n[Install]\nAlias=other.service\n',
    '/var/lib/konverge/units/first.service': 'one two three\n',
  });
  await runOn('dash', sh`systemctl enable --now first.service; systemctl mask second.service`, it.environment);
  const restartOn = [file('/etc/passwd', { content: '' }), file('/etc/nowhere', { content: '' })];
  const services = [
    service('missing.service', {}),
    service('first.service', { restartOn }),
    service('other', {}),
    service('second.service', { reloadOn: restartOn }),
  ];
  for (const shell of shells) await expectAsAlone(shell, services, it.environment);
  expect(await probeOn('dash', services[1] ?? service('x', {}), it.environment)).toMatchObject({
    active: 'active',
    note: { invocation: 'one' },
  });
});

test.each(shells)('what is at paths, by %s', async (shell) => {
  const folder = await tempDir();
  const at = (name: string): string => join(folder, name);
  await runOn(
    'dash',
    sh`cd ${folder} && mkdir folder && mkfifo pipe && ln -s same link && ln -s nowhere broken && chmod 2750 folder
printf same >same; printf same >'a  name // of it\'; printf 'other\n\n' >other; cp other bytes; printf '\377\0' >>bytes; chown 7:8 other`,
  );
  const names = ['same', 'a  name // of it\\', 'other', 'bytes', 'missing', 'link', 'broken', 'folder', 'pipe'];
  const files = names.flatMap((name) => [
    file(at(name), { content: 'same' }),
    file(at(name), { content: secret('same') }),
    absent(at(name)),
    line(at(name), { line: 'other' }),
    download(at(name), { urls: ['https://example.test/x'], sha256: '0'.repeat(64) }),
  ]);
  await expectAsAlone(shell, [...files, sysctls('99-x.conf', { 'kernel.panic': 1 })]);
});

test('what is at paths, where nobody asks for a sum', () =>
  expectAsAlone('dash', [absent('/etc/passwd'), absent('/nowhere')]));

test.each(shells)('objects of a cluster, by %s', async (shell) => {
  const folder = await tempDir();
  // It has all that it is asked for, but knows no Odd.
  const kubectl = `#!/bin/sh
asked=$(cat)
case $asked in *'"Odd"'*) echo 'error: no matches for kind "Odd"' >&2; exit 1 ;; esac
printf '%s' "$asked"`;
  await writeFile(join(folder, 'kubectl'), kubectl, { mode: 0o755 });
  const object = (kind: string, apiVersion: string) => ({ apiVersion, kind, metadata: { name: 'x', namespace: 'y' } });
  const one = object('ConfigMap', 'v1');
  const kubeconfig = '/etc/hostname';
  const wishes: readonly AnyResource[] = [
    manifest('one', { kubeconfig, documents: [one] }),
    manifest('two', { kubeconfig, documents: [object('Odd', 'a.example/v1'), object('Foo', 'b.example/v1')] }),
    manifest('three', { kubeconfig, documents: [one, object('Foo', 'b.example/v1')], owned: false }),
  ];
  const changesOf = (states: readonly unknown[]) =>
    wishes.map((each, i) => each.diff(states[i], { changed: () => false }).map(({ path }) => path));
  const alone = await Promise.all(wishes.map((each) => probeOn(shell, each, { path: [folder] })));
  expect(changesOf(alone)).toEqual([['ConfigMap y/x'], ['Odd y/x', 'Foo y/x'], []]);
  expect(changesOf(await statesTogether(shell, wishes, { path: [folder] }))).toEqual(changesOf(alone));
  const nowhere = [1, 2].map(() => manifest('x', { kubeconfig: '/nowhere', documents: [one] }));
  await expectAsAlone(shell, nowhere, { path: [folder] });
});

test('what cannot be told apart is no answer', () => {
  const { script } = service('a.service', {}).probe;
  expect(script.kind?.([script, script]).answers(Buffer.from('Id=a.service\nnote=\nnote=\n'))).toBeUndefined();
  const objects = manifest('x', {
    kubeconfig: '/x',
    documents: [{ apiVersion: 'v1', kind: 'X', metadata: { name: 'x' } }],
  });
  const question = objects.probe.script;
  expect(question.kind?.([question, question]).answers(Buffer.from('asked\n'))).toBeUndefined();
});

test.each(shells)('packages, by %s', async (shell) => {
  const wishes: readonly AnyResource[] = [pkg('tar'), pkgAbsent('no-such-package'), pkg(['dpkg', 'no-such-package'])];
  const states = await statesTogether(shell, wishes);
  const changes = wishes.map((each, i) => each.diff(states[i], { changed: () => false }));
  expect(changes).toEqual([[], [], [{ path: 'no-such-package', to: 'installed' }]]);
});
