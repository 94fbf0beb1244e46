import { readdir, readFile } from 'node:fs/promises';
import { describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { runRestart } from '../../../kube/control-plane/restart-outcome.ts';
import type { StaticPod } from '../../../kube/control-plane/static-pod.ts';
import { replaceStaticPods, restartEtcdWithApiServer } from '../../../kube/control-plane/static-pod-lifecycle.ts';
import { protectionFlag } from '../../../kube/etcd/protection.ts';
import { asKonvergeError, commandFailed } from '../../../lib/core/errors.ts';
import { type Script, sh } from '../../../lib/index.ts';
import { formatFailureLine } from '../../../lib/report/failure.ts';
import { collectScripts } from '../../support/collect-scripts.ts';
import { runOn, shells } from '../../support/resource-harness.ts';
import { createFileTree, rebaseScript, stubCommands } from '../../support/stub-commands.ts';

const allPods = ['etcd', 'kube-apiserver', 'kube-scheduler'] as const;
const manifest = (pod: string, image: string): string => `metadata:\n  name: ${pod}\nspec:\n  image: ${image}\n`;

interface Scenario {
  readonly pods?: readonly StaticPod[];
  /** The image of each staged manifest, `new` by default. `broken` has a crash loop, and `slow` never becomes healthy. */
  readonly images?: Readonly<Record<string, string>>;
  readonly oldImage?: string;
  readonly irreversible?: StaticPod;
  readonly files?: Readonly<Record<string, string>>;
  /** Replaces stubs. They can use `$root`, `$now` and `advance SECONDS`. */
  readonly stubs?: Readonly<Record<string, string>>;
  /** Replaces the call of `replaceStaticPods`. */
  readonly script?: Script;
  readonly env?: Readonly<Record<string, string>>;
}

/** The stub of pgrep plays the kubelet: an interim manifest stops the pod, and every other one has its own pid. */
const defaultStubs = {
  pgrep: `pod=\${3#*[?]}; file=$root/etc/kubernetes/manifests/\${pod%% *}.yaml
if grep -q interim $file; then { echo ---; cat $file; } >>$root/stopped; exit 1; fi
cksum <$file | cut -d ' ' -f 1`,
  find: `! grep -q broken "$5" || printf '%s\\n' $root/log $root/log $root/log $root/log`,
  // The clock has whole seconds.
  sleep: 'case $1 in 0.25) advance 1 ;; 1.5) advance 2 ;; *) advance $1 ;; esac',
  // A failed health check takes half a minute.
  check: `! grep -q 'broken\\|slow' $root/etc/kubernetes/manifests/$1.yaml || { advance 29; exit 1; }`,
};

describe.each(shells)('%s', (shell) => {
  /** Runs the script on a host whose clock only the stubs advance. */
  async function replace({ pods = allPods, images = {}, oldImage = 'old', ...scenario }: Scenario) {
    const manifests = pods.flatMap((pod) => [
      [`etc/kubernetes/manifests/${pod}.yaml`, manifest(pod, oldImage)],
      [`etc/kubernetes/${pod}.yaml.konverge`, manifest(pod, images[pod] ?? 'new')],
    ]);
    const others = { uptime: '0.00 0\n', stopped: '', log: 't stderr F unknown flag\n' };
    const root = await createFileTree({ ...Object.fromEntries(manifests), ...others, ...scenario.files });
    const dir = `${root}/etc/kubernetes`;
    const prelude = `root=${root}; read -r now _ <$root/uptime; now=\${now%.*}
advance() { echo "$((now + $1)).00 0" >$root/uptime; }`;
    const stubs = Object.entries({ ...defaultStubs, ...scenario.stubs });
    const path = await stubCommands(Object.fromEntries(stubs.map(([name, body]) => [name, `${prelude}\n${body}`])));
    const script =
      scenario.script ??
      replaceStaticPods(
        pods.map((pod) => ({ pod, isIrreversible: pod === scenario.irreversible, healthCheck: sh`check ${pod}` })),
      );
    collectScripts([script]);
    const text = rebaseScript(root, script).text.replaceAll('/proc/uptime', `${root}/uptime`);
    // BusyBox prefers its own programs to those on PATH.
    const useStubs = stubs.map(([name]) => `${name}() { ${path}/${name} "$@"; }\n`).join('');
    const { code, stderr } = await runOn(shell, sh`eval ${useStubs + text}`, { env: scenario.env ?? {}, path: [path] });
    const interim = (await readFile(`${root}/stopped`, 'utf8')).split('---\n').slice(1);
    const installed = await Promise.all(pods.map((pod) => readFile(`${dir}/manifests/${pod}.yaml`, 'utf8')));
    return {
      code,
      stderr: stderr.toString(),
      seconds: Number.parseInt(await readFile(`${root}/uptime`, 'utf8'), 10),
      interim: [...new Set(interim)].map((each): unknown => parse(each)),
      manifests: installed,
      files: await readdir(dir),
    };
  }

  const oldManifests = allPods.map((pod) => manifest(pod, 'old'));

  test('the API server stops first, with a usable manifest, and the staged manifests are installed unchanged', async () => {
    expect(await replace({ images: { etcd: 'old' } })).toMatchObject({
      code: 0,
      stderr: '',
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
    [
      'old',
      'kube-scheduler did not become healthy; rolled back static-pod kube-apiserver, static-pod kube-scheduler, but not static-pod etcd',
    ],
    ['broken', 'kube-scheduler did not become healthy; the rollback failed too'],
  ])('the headline of a rollback to the image %s says what the host has', async (oldImage, headline) => {
    const images = { 'kube-scheduler': 'broken' };
    const { stderr } = await replace({ images, oldImage, irreversible: 'etcd' });
    const host = { host: 'cp1', run: () => Promise.reject(commandFailed('restart failed', { said: stderr })) };
    const error = await runRestart(host, sh`:`, { pods: allPods, irreversible: 'etcd' }).catch(asKonvergeError);
    expect(error && formatFailureLine(error.at({ host: 'cp1' }))).toBe(`cp1: ${headline}`);
  });

  test('an interim manifest that a crash has left does not stay when the API server restarts with etcd', async () => {
    const apiServer = manifest('kube-apiserver', 'old');
    const etcd = `${manifest('etcd', 'new')}  command:\n  - ${protectionFlag}\n`;

    const result = await replace({
      pods: ['etcd', 'kube-apiserver'],
      files: {
        'etc/kubernetes/manifests/kube-apiserver.yaml': apiServer.replace('\n', '\n  generateName: interim-3\n'),
      },
      stubs: {
        curl: ':',
        kubectl: ':',
        pgrep: `case $3 in *controller-manager*) exit 1 ;; esac\n${defaultStubs.pgrep}`,
      },
      script: sh`printf %s ${etcd} | { ${restartEtcdWithApiServer({ address: '127.0.0.1', port: 6443 })}; }`,
    });

    expect(result).toMatchObject({ code: 0, stderr: '', manifests: [etcd, apiServer] });
  });

  test('no pod stops if a staged manifest is empty', async () => {
    expect(await replace({ files: { 'etc/kubernetes/kube-scheduler.yaml.konverge': '' } })).toMatchObject({
      code: 1,
      interim: [],
      manifests: oldManifests,
    });
  });

  test.each([
    ['kube-apiserver', { 'kube-apiserver': 'broken' }],
    ['kube-scheduler', { etcd: 'old', 'kube-scheduler': 'broken' }],
  ])('every manifest is restored if %s does not become healthy', async (pod, images) => {
    expect(await replace({ images })).toMatchObject({
      code: 1,
      stderr: expect.stringMatching(
        `^${pod} did not become healthy: the previous manifest was restored. Its last log lines:\nunknown flag\n$`,
      ),
      manifests: oldManifests,
      files: ['manifests'],
    });
  });

  test('every manifest is restored if one cannot be installed', async () => {
    const mv = 'case $2 in *apiserver.yaml.konverge) exit 1 ;; esac; exec /bin/mv "$@"';
    expect(await replace({ stubs: { mv } })).toMatchObject({
      code: 1,
      stderr: expect.stringMatching(/^kube-apiserver did not become healthy/),
      manifests: oldManifests,
    });
  });

  test.each([
    ['keeps its new manifest if a later pod fails', { 'kube-apiserver': 'broken' }, 'new'],
    ['is restored if it fails itself', { etcd: 'broken' }, 'old'],
  ])('an irreversible pod %s', async (_, images, etcdImage) => {
    expect(await replace({ images, irreversible: 'etcd' })).toMatchObject({
      code: 1,
      manifests: [manifest('etcd', etcdImage), ...oldManifests.slice(1)],
      files: ['manifests'],
    });
  });

  test('the error says if the restored pod is unhealthy too', async () => {
    expect(await replace({ pods: ['etcd'], images: { etcd: 'broken' }, oldImage: 'slow' })).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('the previous manifest was restored, but the pod is still unhealthy. Its last'),
      manifests: [manifest('etcd', 'slow')],
    });
  });

  test('the script survives the signals of a lost connection', async () => {
    const sleep = 'kill -HUP $PPID; kill -PIPE $PPID';
    expect(await replace({ pods: ['etcd'], stubs: { sleep } })).toMatchObject({ code: 0, files: ['manifests'] });
  });

  // Stopping takes 3 s, and the last health check ends 29 s after the limit.
  test.each([
    ['1', 3 + 150 + 29],
    ['2', 3 + 300 + 29],
  ])('slow health checks do not extend the wait, with a timeoutMultiplier of %s', async (multiplier, seconds) => {
    const env = { KONVERGE_PATIENCE: multiplier };
    expect(await replace({ pods: ['etcd'], images: { etcd: 'slow' }, env })).toMatchObject({ code: 1, seconds });
  });

  test('a process that does not exit gets a new interim manifest every 2 s, and the staged one after 40 s', async () => {
    const pgrep = `file=$root/etc/kubernetes/manifests/etcd.yaml
if grep -q interim $file; then { echo ---; cat $file; } >>$root/stopped; elif grep -q new $file; then exec echo 2; fi
echo 1`;
    expect(await replace({ pods: ['etcd'], stubs: { pgrep } })).toMatchObject({
      code: 0,
      seconds: 40 + 2,
      interim: Array.from({ length: 20 }, (_, i) => ({ metadata: { generateName: `interim-${i}` } })),
    });
  });

  test('the old process does not count as the restarted pod', async () => {
    const stubs = { pgrep: 'echo 1', sleep: 'advance 50' };
    expect(await replace({ pods: ['etcd'], stubs })).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('still unhealthy'),
    });
  });

  test.each([
    ['a pod that is not running starts at once', {}, { pgrep: 'grep -c new $root/etc/kubernetes/manifests/*' }, 0],
    ['the wait for the directory of the old pod ends', { 'var/lib/kubelet/pods/1/containers/etcd/a': '' }, {}, 3 + 5],
  ])('%s', async (_, files, stubs, seconds) => {
    expect(await replace({ pods: ['etcd'], files, stubs })).toMatchObject({ code: 0, seconds });
  });

  test.each([
    ['is rolled back at once if it is the only one', ['etcd'], 1],
    ['may wait for another pod', ['etcd', 'kube-scheduler'], 0],
  ] as const)('a pod that exits twice %s', async (_, pods, code) => {
    const stubs = {
      // The new etcd is down until 10 s, and each second has a log of its own.
      pgrep: `case $3 in *etcd*) [ $now -ge 10 ] || ! grep -q new $root/etc/kubernetes/manifests/etcd.yaml || exit 1 ;; esac
${defaultStubs.pgrep}`,
      find: 'echo exited >$root/$now.log; echo $root/$now.log',
    };
    expect(await replace({ pods, stubs })).toMatchObject({ code });
  });
});
