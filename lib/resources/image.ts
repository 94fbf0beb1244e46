import { badInput } from '../core/errors.ts';
import { sh } from '../script/sh.ts';
import type { Resource, Writer } from './contract.ts';
import { type ExitCodeError, type ExitCodeErrors, runWithExitCodes } from './exit-codes.ts';

export interface ImageOptions {
  /** containerd's namespace; the kubelet's is `k8s.io`, the default */
  readonly namespace?: string;
}

export interface ImageState {
  readonly present: boolean;
}

const socket = '/run/containerd/containerd.sock';
const kubeletNamespace = 'k8s.io';
const crictl = sh`crictl --runtime-endpoint ${`unix://${socket}`} --image-endpoint ${`unix://${socket}`}`;

/**
 * containerd holds this image, pulled through the mirrors of /etc/containerd/certs.d.
 * @throws CommandFailed naming the reason: not found, refused, no containerd
 */
export function image(ref: string, { namespace = kubeletNamespace }: ImageOptions = {}): Resource<ImageState> {
  const name = imageName(ref);
  return {
    kind: 'image',
    id: ref,
    probe: {
      // A missing socket means no containerd; ctr itself would wait for one. The filter's value needs quotes of its own.
      script: sh`
if [ ! -S ${socket} ]; then :
elif command -v ctr >/dev/null; then ctr --connect-timeout 5s -n ${namespace} images ls -q ${`name=="${name}"`} 2>/dev/null
elif [ ${namespace} = ${kubeletNamespace} ] && ${crictl} inspecti ${name} >/dev/null 2>&1; then echo ${name}
fi
:`,
      parse: (out) => ({ present: out.toString().split('\n').includes(name) }),
    },
    diff: ({ present }) => (present ? [] : [{ path: 'image', to: name }]),
    apply: (host) => pullImages(host, [name], { namespace }),
    needs: { images: async () => [name] },
  };
}

/**
 * As containerd names it: registry and tag written out, and with a digest no tag (distribution/reference).
 * @throws BadInput
 */
export function imageName(ref: string): string {
  const [, path = '', tag, digest] =
    /^([a-z0-9][^\s@"]*?)(?::([\w][\w.-]{0,127}))?(?:@(sha256:[0-9a-f]{64}))?$/i.exec(ref) ?? [];
  if (path === '' || path.endsWith('/') || path.includes('//'))
    throw badInput(`not the name of an image: '${ref}'`, { fix: 'write it as in registry.k8s.io/pause:3.9' });
  const [first = '', ...rest] = path.split('/');
  const hasRegistry = rest.length > 0 && (/[.:]/.test(first) || first === 'localhost');
  const full = hasRegistry ? path : `docker.io/${rest.length > 0 ? path : `library/${path}`}`;
  return digest === undefined ? `${full}:${tag ?? 'latest'}` : `${full}@${digest}`;
}

/** All that a control plane needs, and no burden for a registry. */
const atOnce = 8;

/**
 * For the apply of a resource: afterwards containerd holds these images. They are pulled side by side, so one is unpacked while the
 * next is on its way. @throws CommandFailed as `image`, of the first that failed, when those beside it have ended
 */
export async function pullImages(
  host: Writer,
  refs: readonly string[],
  { namespace = kubeletNamespace }: ImageOptions = {},
): Promise<void> {
  const names = [...new Set(refs.map(imageName))];
  for (let i = 0; i < names.length; i += atOnce) await pull(host, names.slice(i, i + atOnce), namespace);
}

/** The exit code when the first image fails; the next one for the second, and so on. */
const notPulled = 72;

/**
 * crictl pulls exactly as the kubelet will: through the CRI plugin with its own configuration. Where there is none (or the
 * namespace is another), ctr does it with the same folder of mirrors; the CRI plugin notices the new image by itself.
 */
async function pull(host: Writer, names: readonly string[], namespace: string): Promise<void> {
  const script = sh`
[ -S ${socket} ] || exit 70
command -v ctr >/dev/null || command -v crictl >/dev/null || exit 71
pull() {
  if [ ${namespace} = ${kubeletNamespace} ] && command -v crictl >/dev/null; then exec ${crictl} pull "$1"; fi
  if [ -d /etc/containerd/certs.d ]; then set -- --hosts-dir /etc/containerd/certs.d "$1"; fi
  exec ctr -n ${namespace} images pull "$@"
}
pulls= code=${notPulled}
for name in ${names}; do pull "$name" & pulls="$pulls $!"; done
for each in $pulls; do
  wait "$each" || { wait; exit $code; }
  code=$((code + 1))
done`;
  const what = `pull ${names.length > 1 ? `${names.length} images` : names.join('')}`;
  await runWithExitCodes(host, script, stages(names), { what, timeout: 1800 * names.length });
}

const stages = (names: readonly string[]): ExitCodeErrors => ({
  70: {
    message: `${names.join(', ')} cannot be pulled: containerd does not run on this host`,
    fix: 'start containerd first (role containerd); journalctl -u containerd says why it does not',
    touched: false,
  },
  71: {
    message: `${names.join(', ')} cannot be pulled: the host has neither crictl nor ctr`,
    fix: 'install one',
    touched: false,
  },
  ...Object.fromEntries(names.map((name, i) => [notPulled + i, failed(name)])),
});

const failed = (name: string): ExitCodeError => ({
  message: `${name} cannot be pulled`,
  fix: 'check name and tag, and the mirrors in /etc/containerd/certs.d; ctr -n k8s.io images pull --hosts-dir /etc/containerd/certs.d shows more',
});
