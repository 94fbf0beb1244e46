import { KonvergeError, type Resource, refused, type Script, sh } from '../../lib/index.ts';
import { imageName, pullImages } from '../../lib/internal.ts';

export interface KubeImagesSpec {
  readonly version: string;
  /** kubeadm's configuration; without it kubeadm would ask the internet for the newest patch (kubeadm issue 1041) */
  readonly config: string;
  readonly extra: readonly string[];
  readonly workerOnly: boolean;
}

export interface KubeImagesState {
  /** undefined = kubeadm is not there yet, or will not say */
  readonly wanted: readonly string[] | undefined;
  readonly said: string;
  /** undefined = containerd has images here, and does not tell which: it is down, or there is no ctr */
  readonly held: readonly string[] | undefined;
}

/**
 * What kubeadm lists for this configuration is in containerd's namespace of the kubelet. A field that kubeadm does not know is
 * refused: it only warns, and an init would go on without what was meant.
 */
export function kubeImagesPresent(wish: KubeImagesSpec): Resource<KubeImagesState> {
  const question = { script: questionOf(wish.config), parse: (out: Buffer) => parse(out, wish) };
  return {
    kind: 'images',
    id: `Kubernetes v${wish.version}`,
    probe: question,
    refuse: ({ said }) => refusalOf(unknownFields(said)),
    diff(state) {
      const all = { path: 'images', to: `all of v${wish.version}` };
      if (state.held === undefined) return [{ ...all, dependsOn: 'which of them containerd has' }];
      if (state.wanted !== undefined) return missing(state).map((ref) => ({ path: ref, to: 'pulled' }));
      return [state.held.length === 0 ? all : { ...all, dependsOn: 'which of them kubeadm wants' }];
    },
    async apply(host) {
      const what = 'kubeadm config images list';
      const state = question.parse((await host.run(question.script, { what })).stdout);
      if (state.wanted === undefined) throw cannotSay(state, what);
      // The first brings the layers that they have in common: side by side, ctr would unpack these once for each.
      await pullImages(host, missing(state).slice(0, 1));
      await pullImages(host, missing(state).slice(1));
    },
    needs: {
      images: async ({ output }) => {
        const said = await output('kubeadm', ['config', 'images', 'list', '--config', '/dev/stdin'], wish.config);
        return imagesOf(said, wish);
      },
    },
  };
}

// kubeadm reads a file; a pipe is one, and leaves nothing behind.
const questionOf = (config: string): Script => sh`
socket=/run/containerd/containerd.sock
if command -v kubeadm >/dev/null; then
  { said=$(printf %s ${config} | kubeadm config images list --config /dev/stdin 2>&1 >&3); } 3>&1
  echo "#code $?"
  printf '%s\n' "$said"
fi
echo '#held'
if command -v ctr >/dev/null && [ -S "$socket" ] && ctr --connect-timeout 5s -n k8s.io images ls -q; then exit 0; fi
[ ! -e /var/lib/containerd/io.containerd.metadata.v1.bolt/meta.db ] || echo '#not told'
exit 0`;

function parse(out: Buffer, wish: KubeImagesSpec): KubeImagesState {
  const [asked = '', held = ''] = out.toString().split('#held\n');
  const [list = '', code, said = ''] = asked.split(/^#code (\d+)\n/m);
  return {
    wanted: code === '0' ? imagesOf(list, wish) : undefined,
    said: said.trim(),
    held: held.endsWith('#not told\n') ? undefined : linesOf(held),
  };
}

const imagesOf = (listed: string, { extra, workerOnly }: KubeImagesSpec): readonly string[] =>
  [...linesOf(listed).filter((ref) => !workerOnly || ofEveryNode.test(ref)), ...extra].map(imageName);

/** CoreDNS may run anywhere; the rest of the control plane is static pods. */
const ofEveryNode = /(?:^|\/)(?:kube-proxy|pause|coredns)[:@]/;

/** `Kind:"KubeletConfiguration"}: … unknown field "maxPodz", unknown field "x"`: pkg strict of kubeadm, in every version. */
export const unknownFields = (said: string): readonly string[] =>
  linesOf(said).flatMap((line) => {
    const kind = /Kind:"(\w+)"/.exec(line)?.[1] ?? 'the configuration';
    return [...line.matchAll(/unknown field \\?"([^"\\]+)/g)].map(([, field]) => `${field} in ${kind}`);
  });

const refusalOf = (fields: readonly string[]): KonvergeError | undefined =>
  fields.length === 0
    ? undefined
    : refused(`kubeadm knows no ${fields.join(', no ')}`, {
        ran: 'kubeadm config images list --config …',
        fix: 'correct the name in group_vars, under kubeadm.kubelet or kubeadm.kubeProxy; each version has fields of its own',
      });

const linesOf = (text: string): readonly string[] => text.split('\n').filter((line) => line !== '');

const missing = ({ wanted = [], held = [] }: KubeImagesState): readonly string[] =>
  wanted.filter((ref) => !held.includes(ref));

const cannotSay = ({ said }: KubeImagesState, what: string): Error =>
  new KonvergeError('CommandFailed', 'kubeadm does not say which images it wants', {
    ran: `${what} --config …`,
    said: said === '' ? 'there is no kubeadm on this host' : said,
    fix: 'install kubeadm first (role kube-packages); what it says tells which var of the cluster it refuses',
    touched: false,
  });
