import { mkdir, readFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { dirname, join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { findResource, planRole } from '../../lib/testing/index.ts';
import { kubeImages } from '../../roles/kube-images/index.ts';
import { inventory } from '../support/kubernetes-hosts.ts';
import { converge, localWriter, noPriorChanges, probeOn, shells } from '../support/resource-harness.ts';
import { type Sandbox, sandbox } from '../support/sandbox.ts';

const vars = {
  version: '1.29.6',
  endpoint: 'k8s-api.example.internal',
  podSubnet: '10.244.0.0/16',
  serviceSubnet: '10.96.0.0/16',
  imageRepository: 'registry.example.internal/k8s',
};
const title = 'images Kubernetes v1.29.6';
const images = async (on = 'mn01', more: { extra?: string[] } = {}) =>
  findResource(await planRole(kubeImages({ ...vars, ...more }), { hosts: inventory, on }), title);

/** A kubeadm that answers from its configuration, and a containerd that remembers what was pulled. */
async function host({ kubeadm = true } = {}): Promise<Sandbox> {
  const made = await sandbox({ folders: ['/run'] });
  const run = join(dirname(made.memory), 'upper/run/containerd');
  await mkdir(run, { recursive: true });
  const server = createServer();
  await new Promise<void>((resolve) => server.listen(join(run, 'containerd.sock'), resolve));
  onTestFinished(() => void server.close());
  if (kubeadm) {
    await made.stub(
      'kubeadm',
      `[ "$*" = 'config images list --config /dev/stdin' ] || exit 9
config=$(cat); echo "$config" >$MEMORY/config
if [ -e $MEMORY/broken ]; then echo 'no kind "ClusterConfiguration"' >&2; exit 3; fi
repository=$(echo "$config" | sed -n 's/^imageRepository: //p')
version=$(echo "$config" | sed -n 's/^kubernetesVersion: //p')
for each in apiserver controller-manager scheduler proxy; do echo "$repository/kube-$each:$version"; done
echo 'a word of warning' >&2
for each in coredns:v1.11.1 pause:3.9 etcd:3.5.12-0; do echo "$repository/$each"; done`,
    );
  }
  await made.stub('ctr', 'case "$*" in *" ls -q") cat $MEMORY/held 2>/dev/null;; esac');
  await made.stub('crictl', 'for last; do :; done; echo "$last" >>$MEMORY/held');
  return made;
}

const held = async ({ memory }: Sandbox): Promise<readonly string[]> =>
  (await readFile(join(memory, 'held'), 'utf8')).trim().split('\n');

describe('kube-images', () => {
  test.each(shells)('a control plane holds all that kubeadm lists for its configuration, %s', async (shell) => {
    const box = await host();
    const wish = await images();
    expect(await converge(shell, wish, box.environment)).toHaveLength(7);
    expect((await held(box))[0]).toContain('kube-apiserver');
    expect((await held(box)).toSorted()).toEqual(
      [
        'kube-apiserver:v1.29.6',
        'kube-controller-manager:v1.29.6',
        'kube-scheduler:v1.29.6',
        'kube-proxy:v1.29.6',
        'coredns:v1.11.1',
        'pause:3.9',
        'etcd:3.5.12-0',
      ]
        .map((name) => `registry.example.internal/k8s/${name}`)
        .toSorted(),
    );
    expect(await converge(shell, wish, box.environment)).toEqual([]);
    expect(await readFile(join(box.memory, 'config'), 'utf8')).toContain('kubeadm.k8s.io/v1beta3');
  });

  test('a worker holds what runs on every node, and what else is asked for', async () => {
    const box = await host();
    const changes = await converge('dash', await images('wn01', { extra: ['calico/node:v3.28.0'] }), box.environment);
    expect(changes.map(({ path }) => path)).toEqual([
      'registry.example.internal/k8s/kube-proxy:v1.29.6',
      'registry.example.internal/k8s/coredns:v1.11.1',
      'registry.example.internal/k8s/pause:3.9',
      'docker.io/calico/node:v3.28.0',
    ]);
  });

  test('only what is missing is pulled', async () => {
    const box = await host();
    await converge('dash', await images('wn01'), box.environment);
    expect(await converge('dash', await images(), box.environment)).toHaveLength(4);
  });

  test('before there is a kubeadm it would change something, and cannot', async () => {
    const box = await host({ kubeadm: false });
    const wish = await images();
    const bare = await probeOn('dash', wish, box.environment);
    expect(wish.diff(bare, noPriorChanges)).toEqual([{ path: 'images', to: 'all of v1.29.6' }]);
    await expect(wish.apply(localWriter('dash', box.environment), bare, noPriorChanges)).rejects.toMatchObject({
      message: 'kubeadm does not say which images it wants',
      details: { said: 'there is no kubeadm on this host', touched: false },
    });
  });

  const all = { path: 'images', to: 'all of v1.29.6' };
  test.each([
    ['containerd does not answer', 'ctr', [{ ...all, dependsOn: 'which of them containerd has' }]],
    ['kubeadm does not say what it wants', 'kubeadm', [{ ...all, dependsOn: 'which of them kubeadm wants' }]],
  ])('where images are already, and %s, what is missing depends on that', async (_name, broken, expected) => {
    const box = await host();
    await converge('dash', await images(), box.environment);
    await box.put('/var/lib/containerd/io.containerd.metadata.v1.bolt/meta.db', '');
    const wish = await images();
    expect(wish.diff(await probeOn('dash', wish, box.environment), noPriorChanges)).toEqual([]);
    await box.stub(broken, 'exit 1');
    expect(wish.diff(await probeOn('dash', wish, box.environment), noPriorChanges)).toEqual(expected);
  });

  test('what kubeadm refuses is said', async () => {
    const box = await host();
    await box.stub('kubeadm', 'echo "unknown field x" >&2; exit 3');
    const wish = await images();
    const state = await probeOn('dash', wish, box.environment);
    await expect(wish.apply(localWriter('dash', box.environment), state, noPriorChanges)).rejects.toMatchObject({
      details: { said: 'unknown field x' },
    });
  });

  // What kubeadm 1.20 prints for these; later versions say 'strict decoding error', and several in one line.
  const warning = (kind: string, said: string) =>
    `W1219 19:32:31.692215 31581 strict.go:54] error unmarshaling configuration schema.GroupVersionKind{Group:"x", Version:"v1", Kind:"${kind}"}: ${said}`;
  test.each([
    [
      'KubeletConfiguration',
      'error unmarshaling JSON: json: unknown field "maxPodz"',
      'maxPodz in KubeletConfiguration',
    ],
    ['KubeProxyConfiguration', 'strict decoding error: unknown field "moode"', 'moode in KubeProxyConfiguration'],
    [
      'KubeletConfiguration',
      'strict decoding error: unknown field "a", unknown field "b.c"',
      'a in KubeletConfiguration, no b.c in KubeletConfiguration',
    ],
  ])('a field of %s that kubeadm does not know is refused', async (kind, said, named) => {
    const box = await host();
    await box.stub('kubeadm', `echo registry/pause:3.9; echo '${warning(kind, said)}' >&2`);
    const wish = await images();
    const state = await probeOn('dash', wish, box.environment);
    expect(wish.refuse?.(state)?.message).toBe(`kubeadm knows no ${named}`);
  });

  test('another warning is none of it', async () => {
    const wish = await images();
    expect(wish.refuse?.(await probeOn('dash', wish, (await host()).environment))).toBeUndefined();
  });
});
