import { mkdir, readFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { dirname, join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { findResource, planRole } from '../../../entries/testing.ts';
import { kubeImages } from '../../../roles/kube-images/index.ts';
import { inventory } from '../../support/kubernetes-hosts.ts';
import { converge, localWriter, noPriorChanges, probeOn, shells } from '../../support/resource-harness.ts';
import { type Sandbox, sandbox } from '../../support/sandbox.ts';

const vars = {
  version: '1.29.6',
  endpoint: 'k8s-api.example.internal',
  podSubnet: '10.244.0.0/16',
  serviceSubnet: '10.96.0.0/16',
  imageRepository: 'registry.example.internal/k8s',
};
const title = 'images Kubernetes v1.29.6';
const images = async (on = 'mn01', overrides: { extra?: string[] } = {}) =>
  findResource(await planRole(kubeImages({ ...vars, ...overrides }), { hosts: inventory, on }), title);

/**
 * Creates a sandbox with a kubeadm stub that lists images from its configuration, and runtime stubs that record pulls.
 */
async function host({ kubeadm = true } = {}): Promise<Sandbox> {
  const box = await sandbox({ folders: ['/run'] });
  const run = join(dirname(box.memory), 'upper/run/containerd');
  await mkdir(run, { recursive: true });
  const server = createServer();
  await new Promise<void>((resolve) => server.listen(join(run, 'containerd.sock'), resolve));
  onTestFinished(() => void server.close());
  if (kubeadm) {
    await box.stub(
      'kubeadm',
      `[ "$*" = 'config images list --config /dev/stdin' ] || exit 9
config=$(cat); echo "$config" >$MEMORY/config
if [ -e $MEMORY/broken ]; then echo 'no kind "ClusterConfiguration"' >&2; exit 3; fi
repository=$(echo "$config" | sed -n 's/^imageRepository: //p')
version=$(echo "$config" | sed -n 's/^kubernetesVersion: //p')
for each in apiserver controller-manager scheduler proxy; do echo "$repository/kube-$each:$version"; done
echo 'a warning' >&2
for each in coredns:v1.11.1 pause:3.9 etcd:3.5.12-0; do echo "$repository/$each"; done`,
    );
  }
  await box.stub('ctr', 'case "$*" in *" ls -q") cat $MEMORY/pulled 2>/dev/null;; esac');
  await box.stub('crictl', 'for last; do :; done; echo "$last" >>$MEMORY/pulled');
  return box;
}

const pulledImages = async ({ memory }: Sandbox): Promise<readonly string[]> =>
  (await readFile(join(memory, 'pulled'), 'utf8')).trim().split('\n');

describe('kube-images', () => {
  test('names mirror.imageLayout if the mirror lacks CoreDNS', async () => {
    const box = await host();
    await box.stub('crictl', 'case "$*" in *coredns*) echo "code = NotFound desc = not found" >&2; exit 1;; esac');
    await expect(converge('dash', await images(), box.environment)).rejects.toMatchObject({
      details: { fix: expect.stringContaining('k8s/coredns/coredns, set mirror.imageLayout to upstream') },
    });
  });

  test.each(shells)('pulls all images that kubeadm lists on a control-plane node, in %s', async (shell) => {
    const box = await host();
    const resource = await images();
    expect(await converge(shell, resource, box.environment)).toHaveLength(7);
    expect((await pulledImages(box))[0]).toContain('kube-apiserver');
    expect((await pulledImages(box)).toSorted()).toEqual(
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
    expect(await converge(shell, resource, box.environment)).toEqual([]);
    expect(await readFile(join(box.memory, 'config'), 'utf8')).toContain('kubeadm.k8s.io/v1beta3');
  });

  test('pulls only the node images and the extra images on a worker', async () => {
    const box = await host();
    const changes = await converge('dash', await images('wn01', { extra: ['calico/node:v3.28.0'] }), box.environment);
    expect(changes.map(({ path }) => path.replace(/^pull /, ''))).toEqual([
      'registry.example.internal/k8s/kube-proxy:v1.29.6',
      'registry.example.internal/k8s/coredns:v1.11.1',
      'registry.example.internal/k8s/pause:3.9',
      'docker.io/calico/node:v3.28.0',
    ]);
  });

  test('pulls only missing images', async () => {
    const box = await host();
    await converge('dash', await images('wn01'), box.environment);
    expect(await converge('dash', await images(), box.environment)).toHaveLength(4);
  });

  test('without kubeadm, reports a change and fails to apply it', async () => {
    const box = await host({ kubeadm: false });
    const resource = await images();
    const initial = await probeOn('dash', resource, box.environment);
    expect(resource.diff(initial, noPriorChanges)).toEqual([{ path: 'pull all images' }]);
    await expect(resource.apply(localWriter('dash', box.environment), initial, noPriorChanges)).rejects.toMatchObject({
      message: 'kubeadm cannot list the required images',
      details: { said: 'kubeadm is not installed on this host', touched: false },
    });
  });

  const all = { path: 'pull all images' };
  test.each([
    ['ctr fails', 'ctr', [{ ...all, dependsOn: 'the images that containerd already has' }]],
    ['kubeadm fails', 'kubeadm', [{ ...all, dependsOn: 'the images that kubeadm requires' }]],
  ])('reports a conditional change if images exist and %s', async (_name, broken, expected) => {
    const box = await host();
    await converge('dash', await images(), box.environment);
    await box.put('/var/lib/containerd/io.containerd.metadata.v1.bolt/meta.db', '');
    const resource = await images();
    expect(resource.diff(await probeOn('dash', resource, box.environment), noPriorChanges)).toEqual([]);
    await box.stub(broken, 'exit 1');
    expect(resource.diff(await probeOn('dash', resource, box.environment), noPriorChanges)).toEqual(expected);
  });

  test('includes the output of kubeadm in the error', async () => {
    const box = await host();
    await box.stub('kubeadm', 'echo "unknown field x" >&2; exit 3');
    const resource = await images();
    const state = await probeOn('dash', resource, box.environment);
    await expect(resource.apply(localWriter('dash', box.environment), state, noPriorChanges)).rejects.toMatchObject({
      details: { said: 'unknown field x' },
    });
  });

  // The warning format of kubeadm 1.20. Later versions print 'strict decoding error', with several fields per line.
  const warning = (kind: string, detail: string) =>
    `W1219 19:32:31.692215 31581 strict.go:54] error unmarshaling configuration schema.GroupVersionKind{Group:"x", Version:"v1", Kind:"${kind}"}: ${detail}`;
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
      'a in KubeletConfiguration, b.c in KubeletConfiguration',
    ],
  ])('rejects an unknown field of %s', async (kind, detail, named) => {
    const box = await host();
    await box.stub('kubeadm', `echo registry/pause:3.9; echo '${warning(kind, detail)}' >&2`);
    const resource = await images();
    const state = await probeOn('dash', resource, box.environment);
    expect(resource.refuse?.(state)?.message).toBe(`kubeadm reports unknown fields: ${named}`);
  });

  test('ignores other warnings', async () => {
    const resource = await images();
    expect(resource.refuse?.(await probeOn('dash', resource, (await host()).environment))).toBeUndefined();
  });
});
