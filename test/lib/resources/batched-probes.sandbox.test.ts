import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { manifest } from '../../../kube/manifests/manifest.ts';
import { secret } from '../../../lib/core/secret.ts';
import type { AnyResource } from '../../../lib/resources/contract.ts';
import { absent } from '../../../lib/resources/files/absent.ts';
import { download } from '../../../lib/resources/files/download.ts';
import { file } from '../../../lib/resources/files/file.ts';
import { line } from '../../../lib/resources/files/line.ts';
import { maxDiffBytes } from '../../../lib/resources/files/path-script.ts';
import { pkg } from '../../../lib/resources/packages/package.ts';
import { pkgAbsent } from '../../../lib/resources/packages/package-absent.ts';
import { service } from '../../../lib/resources/services/service.ts';
import { sysctls } from '../../../lib/resources/system/sysctls.ts';
import { sh } from '../../../lib/script/sh.ts';
import { probeOn, type RunEnvironment, runOn, type Shell, shells, tempDir } from '../../support/resource-harness.ts';
import { withSystemd } from './systemd.ts';

/** Runs the resources' probes as one batch and returns their states. */
async function probeBatched(shell: Shell, resources: readonly AnyResource[], environment?: RunEnvironment) {
  const scripts = resources.map(({ probe }) => probe.script);
  const kinds = new Set(scripts.map(({ kind }) => kind));
  const [kind] = kinds;
  if (kind === undefined || kinds.size > 1) throw new Error('the probes cannot be batched together');
  const { script, answers } = kind(scripts);
  const { code, stdout } = await runOn(shell, script, environment);
  expect(code).toBe(0);
  return resources.map(({ probe }, i) => probe.parse(answers(stdout)?.[i] ?? Buffer.from('no answer')));
}

async function expectSameAsUnbatched(shell: Shell, resources: readonly AnyResource[], environment?: RunEnvironment) {
  const unbatched = await Promise.all(resources.map((resource) => probeOn(shell, resource, environment)));
  // A batch leaves out the parents of a path if only root can write to them.
  const withoutRootsParents = (state: unknown): unknown => {
    const { parents = [], ...rest }: { parents?: { uid: string; mode: number }[] } = Object(state);
    const hasOnlyRoots = parents.length > 0 && parents.every(({ uid, mode }) => uid === '0' && (mode & 0o022) === 0);
    return hasOnlyRoots ? rest : state;
  };
  const batched = await probeBatched(shell, resources, environment);
  expect(batched.map(withoutRootsParents)).toEqual(unbatched.map(withoutRootsParents));
}

test('batched service probes match individual ones on real systemd', async () => {
  const box = await withSystemd({
    '/etc/systemd/system/first.service': '[Service]\nExecStart=/bin/sleep infinity\n[Install]\nAlias=other.service\n',
    '/var/lib/konverge/units/first.service': 'one two three\n',
  });
  await runOn('dash', sh`systemctl enable --now first.service; systemctl mask second.service`, box.environment);
  const restartOn = [file('/etc/passwd', { content: '' }), file('/etc/nowhere', { content: '' })];
  const services = [
    service('missing.service', {}),
    service('first.service', { restartOn }),
    service('other', {}),
    service('second.service', { reloadOn: restartOn }),
  ];
  for (const shell of shells) await expectSameAsUnbatched(shell, services, box.environment);
  expect(await probeOn('dash', services[1] ?? service('x', {}), box.environment)).toMatchObject({
    active: 'active',
    record: { invocation: 'one' },
  });
});

// The tables answer only for paths that no other user can replace, which excludes those below /tmp.
const pathCases = shells.flatMap((shell) => ['/tmp', '/var/cache'].map((parent) => [shell, parent] as const));

test.each(pathCases)('batched path probes match individual ones under %s in %s', async (shell, parent) => {
  const dir = await mkdtemp(join(parent, 'konverge-test-'));
  onTestFinished(() => rm(dir, { recursive: true }));
  const pathTo = (name: string): string => join(dir, name);
  await runOn(
    'dash',
    sh`cd ${dir} && mkdir folder && mkfifo pipe && ln -s same link && ln -s nowhere broken && chmod 2750 folder
printf same >same; printf same >'a  name // of it\'; printf 'other\n\n' >other; cp other bytes; printf '\377\0' >>bytes; chown 7:8 other
head -c ${maxDiffBytes} /dev/zero >largest; head -c ${maxDiffBytes + 1} /dev/zero >too-large`,
  );
  const names = [
    'same',
    'a  name // of it\\',
    'other',
    'bytes',
    'largest',
    'too-large',
    'missing',
    'link',
    'broken',
    'folder',
    'pipe',
  ];
  const files = names.flatMap((name) => [
    file(pathTo(name), { content: 'same' }),
    file(pathTo(name), { content: secret('same') }),
    absent(pathTo(name)),
    line(pathTo(name), { line: 'other' }),
    download(pathTo(name), { urls: ['https://example.test/x'], sha256: '0'.repeat(64) }),
  ]);
  await expectSameAsUnbatched(shell, [...files, sysctls('99-x.conf', { 'kernel.panic': 1 })]);
});

test.each(shells)('the probes of hundreds of paths match individual ones under %s', async (shell) => {
  const dir = await mkdtemp('/var/cache/konverge-test-');
  onTestFinished(() => rm(dir, { recursive: true }));
  await runOn(
    'dash',
    sh`cd ${dir} && mkdir user user2 && chown 7 user && ln -s /etc user/link && echo a | tee a user/a user2/a`,
  );
  const resources = ['a', 'user/a', 'user2/a', 'user/link', 'missing'].map((name) =>
    file(join(dir, name), { content: '' }),
  );
  const unbatched = await Promise.all(resources.map((resource) => probeOn(shell, resource)));
  const repeated = <T>(list: readonly T[]) => Array.from({ length: 60 }, () => list).flat();
  expect(await probeBatched(shell, repeated(resources))).toEqual(repeated(unbatched));
});

test('path probes can be batched when none needs a checksum', () =>
  expectSameAsUnbatched('dash', [absent('/etc/passwd'), absent('/nowhere')]));

test.each(shells)('batched manifest probes match individual ones under %s', async (shell) => {
  const dir = await tempDir();
  // This stub returns every requested object, but does not know the kind Odd.
  const kubectl = `#!/bin/sh
request=$(cat)
case $request in *'"Odd"'*) echo 'error: no matches for kind "Odd"' >&2; exit 1 ;; esac
printf '%s' "$request"`;
  await writeFile(join(dir, 'kubectl'), kubectl, { mode: 0o755 });
  const object = (kind: string, apiVersion: string) => ({ apiVersion, kind, metadata: { name: 'x', namespace: 'y' } });
  const configMap = object('ConfigMap', 'v1');
  const kubeconfig = '/etc/hostname';
  const resources: readonly AnyResource[] = [
    manifest('one', { kubeconfig, documents: [configMap] }),
    manifest('two', { kubeconfig, documents: [object('Odd', 'a.example/v1'), object('Foo', 'b.example/v1')] }),
    manifest('three', { kubeconfig, documents: [configMap, object('Foo', 'b.example/v1')], owned: false }),
  ];
  const listChanges = (states: readonly unknown[]) =>
    resources.map((resource, i) => resource.diff(states[i], { changed: () => false }).map(({ path }) => path));
  const unbatched = await Promise.all(resources.map((resource) => probeOn(shell, resource, { path: [dir] })));
  expect(listChanges(unbatched)).toEqual([
    ['update ConfigMap y/x (manifest changed)'],
    ['create Odd y/x', 'update Foo y/x (manifest changed)'],
    [],
  ]);
  expect(listChanges(await probeBatched(shell, resources, { path: [dir] }))).toEqual(listChanges(unbatched));
  const withoutKubeconfig = [1, 2].map(() => manifest('x', { kubeconfig: '/nowhere', documents: [configMap] }));
  await expectSameAsUnbatched(shell, withoutKubeconfig, { path: [dir] });
});

test('batch output that cannot be split yields no results', () => {
  const { script } = service('a.service', {}).probe;
  expect(script.kind?.([script, script]).answers(Buffer.from('Id=a.service\nrecord=\nrecord=\n'))).toBeUndefined();
  const objects = manifest('x', {
    kubeconfig: '/x',
    documents: [{ apiVersion: 'v1', kind: 'X', metadata: { name: 'x' } }],
  });
  const manifestScript = objects.probe.script;
  expect(manifestScript.kind?.([manifestScript, manifestScript]).answers(Buffer.from('asked\n'))).toBeUndefined();
});

test.each(shells)('batched package probes report the right changes under %s', async (shell) => {
  const resources: readonly AnyResource[] = [
    pkg('tar'),
    pkgAbsent('no-such-package'),
    pkg(['bash', 'no-such-package']),
  ];
  const states = await probeBatched(shell, resources);
  const changes = resources.map((resource, i) => resource.diff(states[i], { changed: () => false }));
  // Which packages are marked as dependencies differs between machines.
  expect(changes.map((list) => list.filter(({ isDetail }) => !isDetail))).toEqual([
    [],
    [],
    [{ path: 'install no-such-package' }],
  ]);
});
