import { readdir, readFile } from 'node:fs/promises';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { replaceStaticPods } from '../../../kube/control-plane/static-pod-lifecycle.ts';
import { sh } from '../../../lib/index.ts';
import { runOn } from '../../support/resource-harness.ts';
import { createFileTree, rebaseScript, stubCommands } from '../../support/stub-commands.ts';

const pods = ['etcd', 'kube-apiserver', 'kube-scheduler'] as const;
const manifest = (pod: string, image: string): string => `metadata:\n  name: ${pod}\nspec:\n  image: ${image}\n`;

/** The stub of pgrep plays the kubelet: an interim manifest stops the pod, and every other one has its own pid. */
async function replace(images: Readonly<Record<string, string>>, irreversible = '') {
  const files = pods.flatMap((pod) => [
    [`etc/kubernetes/manifests/${pod}.yaml`, manifest(pod, 'old')],
    [`etc/kubernetes/${pod}.yaml.konverge`, manifest(pod, images[pod] ?? 'new')],
  ]);
  const root = await createFileTree(Object.fromEntries(files));
  const dir = `${root}/etc/kubernetes`;
  const stubs = await stubCommands({
    pgrep: `pod=\${3#*[?]}; file=${dir}/manifests/\${pod%% *}.yaml
if grep -q interim $file; then { echo ---; cat $file; } >>${root}/stopped; exit 1; fi
cksum <$file | cut -d ' ' -f 1`,
    find: `! grep -q broken "$5" || printf '%s\\n' /dev/null /dev/null /dev/null /dev/null`,
    sleep: '',
  });
  const checked = pods.map((pod) => ({
    pod,
    isIrreversible: pod === irreversible,
    healthCheck: sh`! grep -q broken ${`${dir}/manifests/${pod}.yaml`}`,
  }));
  const { code, stderr } = await runOn('dash', rebaseScript(root, replaceStaticPods(checked)), { path: [stubs] });
  const interim = (await readFile(`${root}/stopped`, 'utf8')).split('---\n').slice(1);
  return {
    code,
    stderr: stderr.toString(),
    interim: [...new Set(interim)].map((text): unknown => parse(text)),
    manifests: await Promise.all(pods.map((pod) => readFile(`${dir}/manifests/${pod}.yaml`, 'utf8'))),
    files: await readdir(dir),
  };
}

test('the API server stops first, with a usable manifest, and the staged manifests are installed unchanged', async () => {
  expect(await replace({ etcd: 'old' })).toMatchObject({
    code: 0,
    interim: [
      { metadata: { name: 'kube-apiserver', generateName: 'interim-0' }, spec: { image: 'new' } },
      { metadata: { name: 'etcd' } },
      { metadata: { name: 'kube-scheduler' } },
    ],
    manifests: [manifest('etcd', 'old'), manifest('kube-apiserver', 'new'), manifest('kube-scheduler', 'new')],
    files: ['manifests'],
  });
});

test.each([
  ['kube-apiserver', { 'kube-apiserver': 'broken' }],
  ['kube-scheduler', { etcd: 'old', 'kube-scheduler': 'broken' }],
])('every manifest is restored if %s does not become healthy', async (pod, images) => {
  expect(await replace(images)).toMatchObject({
    code: 1,
    stderr: expect.stringContaining(`${pod} did not become healthy: the previous manifest was restored.`),
    manifests: pods.map((name) => manifest(name, 'old')),
    files: ['manifests'],
  });
});

test.each([
  ['keeps its new manifest if a later pod fails', { 'kube-apiserver': 'broken' }, 'new'],
  ['is restored if it fails itself', { etcd: 'broken' }, 'old'],
])('an irreversible pod %s', async (_, images, etcdImage) => {
  expect(await replace(images, 'etcd')).toMatchObject({
    code: 1,
    manifests: [manifest('etcd', etcdImage), manifest('kube-apiserver', 'old'), manifest('kube-scheduler', 'old')],
    files: ['manifests'],
  });
});
