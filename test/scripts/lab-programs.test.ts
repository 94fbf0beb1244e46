import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { artefactKey } from '../lab/artefact.ts';
import { readPrograms } from '../lab/programs.ts';
import { tempDir } from '../support/resource-harness.ts';

async function folderWith(files: Record<string, string>): Promise<string> {
  const folder = await tempDir();
  for (const [path, content] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), content);
  }
  return folder;
}

const keyOf = async (files: Record<string, string>): Promise<string> =>
  artefactKey({ name: 'programs', recipe: 'programs.sh', supplied: readPrograms(await folderWith(files)) });

const emptyFiles = (directory: string, names: readonly string[]): Record<string, string> =>
  Object.fromEntries(names.map((name) => [`${directory}/${name}`, '']));

const manifests = ['calico.yaml', 'calico-typha.yaml'];
const archives = ['node.tar', 'cni.tar', 'typha.tar', 'kube-controllers.tar'];
const calicoPrograms = [
  ...'calico-node mountns bird bird6 birdcl birdcl6 start_runit calico install calico-typha'.split(' '),
  ...'kube-controllers check-status wrapper etc/rc.local etc/calico/felix.cfg etc/service/available/bird/run'.split(
    ' ',
  ),
];
const calico = (...names: string[]) => emptyFiles('calico/3.31.7', names);
const without = (names: string[], left: string) => names.filter((name) => name !== left);

test('releases are listed oldest first', async () => {
  const folder = await folderWith({ 'coredns/1.13.1/coredns': '', 'coredns/1.9.4/coredns': '' });
  expect(readPrograms(folder).releases).toMatchObject([{ version: '1.9.4' }, { version: '1.13.1' }]);
});

test('nerdctl and BuildKit are read without the other files of their archives', async () => {
  const folder = await folderWith({
    ...emptyFiles('buildkit/0.34.1', ['buildkitd', 'buildctl', 'buildkit-runc']),
    ...emptyFiles('nerdctl/2.3.5', ['nerdctl', 'containerd-rootless.sh']),
  });
  expect(readPrograms(folder).files).toEqual([
    'buildkit/0.34.1/buildkitd',
    'buildkit/0.34.1/buildctl',
    'nerdctl/2.3.5/nerdctl',
  ]);
});

test.each([
  [{}, 'is empty; expected one of kubernetes, etcd'],
  [{ kubeadm: '' }, 'kubeadm is not one of kubernetes, etcd'],
  [{ crictl: '' }, 'crictl is not a directory'],
  [{ 'crictl/v1.36.0/crictl': '' }, 'v1.36.0 is not named as a version'],
  [{ 'etcd/3.6.8/etcd': '' }, '3.6.8 lacks etcdctl, etcdutl'],
  [{ 'buildkit/0.34.1/buildkitd': '' }, '0.34.1 lacks buildctl'],
])('the folder %j is refused', async (files, message) => {
  const folder = await folderWith(files);
  expect(() => readPrograms(folder)).toThrow(message);
});

test.each([
  ['archives', [...archives], archives],
  ['programs', [...calicoPrograms, 'etc/passwd'], calicoPrograms],
  ['both forms', [...archives, ...calicoPrograms], archives],
  ['programs and one archive', ['node.tar', ...calicoPrograms], calicoPrograms],
])('Calico is read from %s', async (_, present, used) => {
  const { files } = readPrograms(await folderWith(calico(...manifests, ...present)));
  expect(files.toSorted()).toEqual(Object.keys(calico(...manifests, ...used)).toSorted());
});

test('each version of Calico has its own form', async () => {
  const folder = await folderWith({
    ...calico(...manifests, ...calicoPrograms),
    ...emptyFiles('calico/3.32.1', [...manifests, ...archives]),
  });
  expect(readPrograms(folder).releases).toMatchObject([
    { version: '3.31.7', files: expect.arrayContaining(['calico/3.31.7/calico-node']) },
    { version: '3.32.1', files: expect.arrayContaining(['calico/3.32.1/node.tar']) },
  ]);
});

const service = 'etc/service/available/bird/run';

test.each([
  [[...manifests, ...without(archives, 'cni.tar')], /3\.31\.7 lacks cni\.tar; or else calico-node, mountns/],
  [['calico.yaml', ...archives], /lacks calico-typha\.yaml; or else calico-typha\.yaml, calico-node/],
  [[...manifests, ...without(calicoPrograms, 'bird6')], /; or else bird6\. See/],
  [[...manifests, ...without(calicoPrograms, service)], /; or else etc\/service\/\. See/],
  [[...manifests, ...without(calicoPrograms, service), 'etc/service'], /; or else etc\/service\/\. See/],
  [[...manifests, ...without(calicoPrograms, 'calico'), 'calico/felix.cfg'], /; or else calico\. See/],
])('incomplete Calico is refused with what each form lacks: %#', async (names, message) => {
  const folder = await folderWith(calico(...names));
  expect(() => readPrograms(folder)).toThrow(message);
});

test('the key follows the files in a directory of Calico', async () => {
  const files = calico(...manifests, ...calicoPrograms);
  const key = await keyOf(files);
  expect(await keyOf({ ...files, [`calico/3.31.7/${service}`]: 'changed' })).not.toBe(key);
  expect(await keyOf({ ...files, 'calico/3.31.7/etc/service/available/felix/run': '' })).not.toBe(key);
});

test('the key follows the content and version of the programs, and not the place or other files', async () => {
  const key = await keyOf({ 'crictl/1.36.0/crictl': 'a' });
  expect(await keyOf({ 'crictl/1.36.0/crictl': 'a', 'crictl/1.36.0/LICENSE': '' })).toBe(key);
  expect(await keyOf({ 'crictl/1.36.0/crictl': 'b' })).not.toBe(key);
  expect(await keyOf({ 'crictl/1.35.0/crictl': 'a' })).not.toBe(key);
});
