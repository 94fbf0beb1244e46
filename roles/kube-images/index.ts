import { lessGarbageCollection } from '../../kube/api/kubectl.ts';
import { readContainerdDirectories } from '../../kube/containerd/directories.ts';
import { listControlPlanes } from '../../kube/control-plane/nodes.ts';
import { withLayoutHint } from '../../kube/downloads/layout-hint.ts';
import { buildInitConfig } from '../../kube/kubeadm/config.ts';
import { defineRole, KonvergeError, type Probe, type Resource, refused, sh } from '../../lib/index.ts';
import { imageName, listingTimeout, pullImages, sections } from '../../lib/internal.ts';
import { kubeImagesVars } from './vars.ts';

/**
 * Pre-pulls the images that kubeadm requires: all of them on control-plane nodes, and the node images on workers.
 * `kubeadm init` and `kubeadm join` then need no registry and do not time out on slow pulls.
 */
export const kubeImages = defineRole({
  name: 'kube-images',
  vars: kubeImagesVars,
  async run({ ensure, host, inventory }, vars) {
    const controlPlanes = listControlPlanes(inventory, vars.controlPlaneGroup);
    // The image list does not depend on the machine. Using the same one gives all hosts the same probe.
    const [machine = host] = controlPlanes;
    const config = buildInitConfig({ settings: vars, machine, controlPlanes });
    const workerOnly = !controlPlanes.some(({ name }) => name === host.name);
    await ensure(kubeImagesPresent({ version: vars.version, config, extra: vars.extra, workerOnly }));
  },
});

interface KubeImagesSpec {
  readonly version: string;
  /** The kubeadm configuration. Without it, kubeadm looks up the latest patch release online (kubeadm issue 1041). */
  readonly config: string;
  readonly extra: readonly string[];
  readonly workerOnly: boolean;
}

interface KubeImagesState {
  /** The required images, or undefined if kubeadm is not installed yet or failed. */
  readonly required: readonly string[] | undefined;
  readonly stderr: string;
  /** The images on the host, or undefined if containerd has data but does not answer, or if ctr is missing. */
  readonly present: readonly string[] | undefined;
}

const listCommand = 'kubeadm config images list';

/**
 * Pulls the images that kubeadm lists for this configuration into the kubelet's containerd namespace. Rejects unknown
 * configuration fields, because kubeadm only warns about them and would initialize the cluster without them.
 */
function kubeImagesPresent(spec: KubeImagesSpec): Resource<KubeImagesState> {
  const probe = imagesProbe(spec);
  return {
    kind: 'images',
    id: `Kubernetes v${spec.version}`,
    probe,
    refuse({ stderr }) {
      const unknown = parseUnknownFields(stderr);
      if (unknown.length === 0) return undefined;
      return refused(`kubeadm reports unknown fields: ${unknown.join(', ')}`, {
        ran: `${listCommand} --config …`,
        fix: 'correct the name under kubeadm.kubelet or kubeadm.kubeProxy in group_vars; valid fields depend on the Kubernetes version',
      });
    },
    diff(state) {
      const all = { path: 'pull all images' };
      if (state.present === undefined) return [{ ...all, dependsOn: 'the images that containerd already has' }];
      if (state.required !== undefined) return findMissing(state).map((ref) => ({ path: `pull ${ref}` }));
      return [state.present.length === 0 ? all : { ...all, dependsOn: 'the images that kubeadm requires' }];
    },
    async apply(host) {
      const state = probe.parse((await host.run(probe.script, { what: listCommand })).stdout);
      if (state.required === undefined) throw listFailedError(state);
      try {
        // Pull one image first to get the shared layers. Concurrent pulls would each unpack them.
        await pullImages(host, findMissing(state).slice(0, 1));
        await pullImages(host, findMissing(state).slice(1));
      } catch (error) {
        throw error instanceof KonvergeError ? withLayoutHint(error) : error;
      }
    },
    needs: {
      images: async ({ output }) => {
        const listed = await output('kubeadm', ['config', 'images', 'list', '--config', '/dev/stdin'], spec.config);
        return selectImages(listed, spec);
      },
    },
  };
}

const imagesProbe = (spec: KubeImagesSpec): Probe<KubeImagesState> =>
  sections(
    'kube-images',
    {
      // kubeadm needs a file argument. A pipe works and leaves nothing on disk.
      required: sh`code= errors=
if command -v kubeadm >/dev/null; then
  { errors=$(printf %s ${spec.config} | ${lessGarbageCollection} kubeadm config images list --config /dev/stdin 2>&1 >&3); } 3>&1
  code=$?
fi`,
      code: sh`printf %s "$code"`,
      stderr: sh`printf %s "$errors"`,
      present: sh`socket=/run/containerd/containerd.sock
if command -v ctr >/dev/null && [ -S "$socket" ] && ${listingTimeout} ctr --connect-timeout 5s -n k8s.io images ls -q; then exit 0; fi`,
      hasData: sh`${readContainerdDirectories}
[ ! -e "$root"/io.containerd.metadata.v1.bolt/meta.db ] || echo yes`,
    },
    (output) => ({
      required: output('code') === '0' ? selectImages(output('required'), spec) : undefined,
      stderr: output('stderr').trim(),
      present: output('hasData') === '' ? splitLines(output('present')) : undefined,
    }),
  );

const selectImages = (listed: string, { extra, workerOnly }: KubeImagesSpec): readonly string[] => [
  ...new Set([...splitLines(listed).filter((ref) => !workerOnly || workerImages.test(ref)), ...extra].map(imageName)),
];

/** CoreDNS can run on any node. The remaining images are for the control plane's static pods. */
const workerImages = /(?:^|\/)(?:kube-proxy|pause|coredns)[:@]/;

/** Parses warnings such as `Kind:"KubeletConfiguration"}: … unknown field "maxPodz"`, from kubeadm's strict package. */
const parseUnknownFields = (stderr: string): readonly string[] =>
  splitLines(stderr).flatMap((line) => {
    const kind = /Kind:"(\w+)"/.exec(line)?.[1] ?? 'the configuration';
    return [...line.matchAll(/unknown field \\?"([^"\\]+)/g)].map(([, field]) => `${field} in ${kind}`);
  });

const splitLines = (text: string): readonly string[] => text.split('\n').filter((line) => line !== '');

const findMissing = ({ required = [], present = [] }: KubeImagesState): readonly string[] =>
  required.filter((ref) => !present.includes(ref));

const listFailedError = ({ stderr }: KubeImagesState): Error =>
  new KonvergeError('CommandFailed', 'kubeadm cannot list the required images', {
    ran: `${listCommand} --config …`,
    said: stderr === '' ? 'kubeadm is not installed on this host' : stderr,
    fix: 'install kubeadm (role kube-packages), or correct the var that its output names',
    touched: false,
  });
