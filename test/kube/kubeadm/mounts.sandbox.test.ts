import { mkdir, readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { listUnmanagedMounts, stopPodsAndUnmount } from '../../../kube/kubeadm/reset.ts';
import type { Script } from '../../../lib/index.ts';
import { runOn, type Shell, shells } from '../../support/resource-harness.ts';
import { createFileTree, rebaseScript, stubCommands } from '../../support/stub-commands.ts';

const emptiedDirs = ['/etc/kubernetes/pki', '/var/lib/etcd/member'];
const volume = 'var/lib/kubelet/pods/1/volumes/kubernetes.io~nfs/a b';

/** Runs `mount`, the script and `after` in a private mount namespace, and returns their output. */
async function runInNamespace(shell: Shell, root: string, mount: string, after = ':', script?: Script) {
  const path = [await stubCommands({ systemctl: `echo "$*" >>${root}/calls` })];
  const { stdout } = await runOn(shell, rebaseScript(root, script ?? (await captureScript())), {
    path,
    wrap: ['unshare', '-m', 'sh', '-c', `cd ${root}; ${mount}\n"$@"; echo "code $?"; ${after}`, 'sh'],
  });
  return stdout.toString().replaceAll(`${root}/`, '/');
}

async function captureScript(): Promise<Script> {
  const scripts: Script[] = [];
  const run = (script: Script) => {
    scripts.push(script);
    return Promise.resolve({ code: 0, stdout: Buffer.alloc(0), stderr: Buffer.alloc(0), ms: 1 });
  };
  await stopPodsAndUnmount({ host: 'wn01', run, upload: () => Promise.resolve() }, emptiedDirs);
  const [script] = scripts;
  if (script === undefined) throw new Error('nothing was run');
  return script;
}

async function createHost(): Promise<string> {
  const root = await createFileTree({ 'share/data': 'precious', 'var/lib/kubelet/config.yaml': '' });
  await mkdir(join(root, volume), { recursive: true });
  await mkdir(join(root, 'var/lib/kubelet/mine'));
  await writeFile(join(root, 'calls'), '');
  return root;
}

test.each(shells)('pod volumes are unmounted, even with spaces in their paths (%s)', async (shell) => {
  const root = await createHost();
  const output = await runInNamespace(shell, root, `mount --bind share '${volume}'`, `ls -A '${volume}'`);
  expect(output).toBe('code 0\n');
  expect(await readdir(join(root, 'share'))).toEqual(['data']);
});

test('a mount that belongs to no pod is refused before the kubelet is stopped', async () => {
  const root = await createHost();
  const output = await runInNamespace('dash', root, 'mount --bind share var/lib/kubelet/mine', `cat calls`);
  expect(output).toBe('unmanaged\n/var/lib/kubelet/mine\ncode 65\n');
});

const symlinkKubeletDir =
  'mkdir -p "data disk" && mv var/lib/kubelet "data disk/" && ln -s "$PWD/data disk/kubelet" var/lib/kubelet';

test.each([
  [
    'under a symlinked kubelet directory',
    `${symlinkKubeletDir}; mount --bind share 'data disk/kubelet/mine'`,
    '/data disk/kubelet/mine',
  ],
  [
    'under the PKI directory',
    'mkdir -p etc/kubernetes/pki/a; mount --bind share etc/kubernetes/pki/a',
    '/etc/kubernetes/pki/a',
  ],
  [
    'under the etcd data directory',
    'mkdir -p var/lib/etcd/member/wal; mount --bind share var/lib/etcd/member/wal',
    '/var/lib/etcd/member/wal',
  ],
])('an unmanaged mount is found %s', async (_, mount, path) => {
  const root = await createHost();
  expect(await runInNamespace('dash', root, mount, 'cat calls')).toBe(`unmanaged\n${path}\ncode 65\n`);
  expect(await readdir(join(root, 'share'))).toEqual(['data']);
});

test('pod volumes are unmounted under a symlinked kubelet directory', async () => {
  const root = await createHost();
  const mount = `${symlinkKubeletDir}; mount --bind share '${volume}'`;
  expect(await runInNamespace('dash', root, mount, `ls -A '${volume}'`)).toBe('code 0\n');
  expect(await readdir(join(root, 'share'))).toEqual(['data']);
});

test('listUnmanagedMounts lists only mounts that belong to no pod', async () => {
  const root = await createHost();
  const mount = `mount --bind share var/lib/kubelet/mine; mount --bind share '${volume}'`;
  expect(await runInNamespace('dash', root, mount, ':', listUnmanagedMounts(emptiedDirs))).toBe(
    'mounted /var/lib/kubelet/mine\ncode 0\n',
  );
});

test('a busy volume is reported', async () => {
  const root = await createHost();
  const output = await runInNamespace('dash', root, `mount --bind share '${volume}'; exec 8<'${volume}/data'`);
  expect(output).toBe(`busy\n/${volume}\ncode 65\n`);
  expect(await readdir(join(root, 'share'))).toEqual(['data']);
});

test('unmanaged and busy mounts are refused, and only the latter marks the host as changed', async () => {
  const runWithOutput = (stdout: string) =>
    stopPodsAndUnmount(
      {
        host: 'wn01',
        run: () => Promise.resolve({ code: 65, stdout: Buffer.from(stdout), stderr: Buffer.alloc(0), ms: 1 }),
        upload: () => Promise.resolve(),
      },
      emptiedDirs,
    );
  await expect(runWithOutput('unmanaged\n/a\n')).rejects.toMatchObject({
    code: 'Refused',
    details: { touched: false },
  });
  await expect(runWithOutput('busy\n/a\n/b\n')).rejects.toMatchObject({ code: 'Refused', details: { touched: true } });
});
