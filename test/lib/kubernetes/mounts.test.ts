import { mkdir, readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { Script } from '../../../lib/index.ts';
import { listUnmanagedMounts, stopPodsAndUnmount } from '../../../lib/kubernetes/kubeadm/mounts.ts';
import { runOn, type Shell, shells } from '../../support/resource-harness.ts';
import { createFileTree, rebaseScript, stubCommands } from '../../support/stub-commands.ts';

const gone = ['/etc/kubernetes/pki', '/var/lib/etcd/member'];
const volume = 'var/lib/kubelet/pods/1/volumes/kubernetes.io~nfs/a b';

/** Runs it where `mount` has mounted things below `root`, in a mount namespace of its own; what is mounted afterwards. */
async function inside(shell: Shell, root: string, mount: string, after = ':', script?: Script) {
  const path = [await stubCommands({ systemctl: `echo "$*" >>${root}/said` })];
  const { stdout } = await runOn(shell, rebaseScript(root, script ?? (await scriptOf())), {
    path,
    wrap: ['unshare', '-m', 'sh', '-c', `cd ${root}; ${mount}\n"$@"; echo "code $?"; ${after}`, 'sh'],
  });
  return stdout.toString().replaceAll(`${root}/`, '/');
}

async function scriptOf(): Promise<Script> {
  const scripts: Script[] = [];
  const run = (script: Script) => {
    scripts.push(script);
    return Promise.resolve({ code: 0, stdout: Buffer.alloc(0), stderr: Buffer.alloc(0), ms: 1 });
  };
  await stopPodsAndUnmount({ host: 'wn01', run, upload: () => Promise.resolve() }, gone);
  const [script] = scripts;
  if (script === undefined) throw new Error('nothing was run');
  return script;
}

async function host(): Promise<string> {
  const root = await createFileTree({ 'share/data': 'precious', 'var/lib/kubelet/config.yaml': '' });
  await mkdir(join(root, volume), { recursive: true });
  await mkdir(join(root, 'var/lib/kubelet/mine'));
  await writeFile(join(root, 'said'), '');
  return root;
}

test.each(shells)('volumes of pods are unmounted, whatever their names (%s)', async (shell) => {
  const root = await host();
  const said = await inside(shell, root, `mount --bind share '${volume}'`, `ls -A '${volume}'`);
  expect(said).toBe('code 0\n');
  expect(await readdir(join(root, 'share'))).toEqual(['data']);
});

test('what no pod has mounted is a reason to refuse before the kubelet is stopped', async () => {
  const root = await host();
  const said = await inside('dash', root, 'mount --bind share var/lib/kubelet/mine', `cat said`);
  expect(said).toBe('foreign\n/var/lib/kubelet/mine\ncode 65\n');
});

const moved =
  'mkdir -p "data disk" && mv var/lib/kubelet "data disk/" && ln -s "$PWD/data disk/kubelet" var/lib/kubelet';

test.each([
  [
    'the folder is a link to another disk',
    `${moved}; mount --bind share 'data disk/kubelet/mine'`,
    '/data disk/kubelet/mine',
  ],
  ['among the keys', 'mkdir -p etc/kubernetes/pki/a; mount --bind share etc/kubernetes/pki/a', '/etc/kubernetes/pki/a'],
  [
    'a disk for the log of etcd',
    'mkdir -p var/lib/etcd/member/wal; mount --bind share var/lib/etcd/member/wal',
    '/var/lib/etcd/member/wal',
  ],
])('wherever it is mounted: %s', async (_, mount, at) => {
  const root = await host();
  expect(await inside('dash', root, mount, 'cat said')).toBe(`foreign\n${at}\ncode 65\n`);
  expect(await readdir(join(root, 'share'))).toEqual(['data']);
});

test('volumes of pods are unmounted where the folder is a link too', async () => {
  const root = await host();
  const mount = `${moved}; mount --bind share '${volume}'`;
  expect(await inside('dash', root, mount, `ls -A '${volume}'`)).toBe('code 0\n');
  expect(await readdir(join(root, 'share'))).toEqual(['data']);
});

test('a look alone finds it too', async () => {
  const root = await host();
  const mount = `mount --bind share var/lib/kubelet/mine; mount --bind share '${volume}'`;
  expect(await inside('dash', root, mount, ':', listUnmanagedMounts(gone))).toBe(
    'mounted /var/lib/kubelet/mine\ncode 0\n',
  );
});

test('a volume that is in use is named', async () => {
  const root = await host();
  const said = await inside('dash', root, `mount --bind share '${volume}'; exec 8<'${volume}/data'`);
  expect(said).toBe(`busy\n/${volume}\ncode 65\n`);
  expect(await readdir(join(root, 'share'))).toEqual(['data']);
});

test('both are refused, and only the second has touched the host', async () => {
  const answer = (stdout: string) =>
    stopPodsAndUnmount(
      {
        host: 'wn01',
        run: () => Promise.resolve({ code: 65, stdout: Buffer.from(stdout), stderr: Buffer.alloc(0), ms: 1 }),
        upload: () => Promise.resolve(),
      },
      gone,
    );
  await expect(answer('foreign\n/a\n')).rejects.toMatchObject({ code: 'Refused', details: { touched: false } });
  await expect(answer('busy\n/a\n/b\n')).rejects.toMatchObject({ details: { touched: true } });
});
