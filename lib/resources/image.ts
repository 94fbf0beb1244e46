import { badInput } from '../core/errors.ts';
import { formerImageProbe } from '../migrations/former-probes.ts';
import { formerly } from '../migrations/handler-keys.ts';
import { type Script, sh } from '../script/sh.ts';
import { shellFile } from '../script/shell-file.ts';
import { listingTimeout, scaledTimeout, timeoutExitCode } from '../script/timeout.ts';
import type { Resource, Writer } from './contract.ts';
import { type ExitCodeErrors, runWithExitCodes } from './exit-codes.ts';
import { defineRetry, defineTimer } from './transfers/retry.ts';

export interface ImageOptions {
  /** The containerd namespace. Default: `k8s.io`, which the kubelet uses. */
  readonly namespace?: string;
}

export interface ImageState {
  readonly present: boolean;
  /** Set if containerd has not answered in time. */
  readonly isUnknown?: true;
}

const socket = '/run/containerd/containerd.sock';
const kubeletNamespace = 'k8s.io';
const crictl = sh`crictl --runtime-endpoint ${`unix://${socket}`} --image-endpoint ${`unix://${socket}`}`;

/**
 * Pulls an image into containerd, through the mirrors in /etc/containerd/certs.d.
 * @throws CommandFailed if the image is not found, access is denied or containerd is not running
 * @example
 * ```ts
 * await ensure(image('registry.example.com/shop/web:1.4.2'));
 * ```
 */
export function image(ref: string, { namespace = kubeletNamespace }: ImageOptions = {}): Resource<ImageState> {
  const name = imageName(ref);
  return {
    kind: 'image',
    id: ref,
    probe: {
      script: sh`limited() { ${listingTimeout} "$@"; set -- $?; [ "$1" != ${timeoutExitCode} ] || echo ${noAnswer} >&3; return "$1"; }
exec 3>&1${findImage(name, namespace, sh`limited `)}`,
      ...formerly(() => formerImageProbe(name, namespace)),
      parse(out) {
        const rows = out.toString().split('\n');
        return { present: rows.includes(name), ...(rows.includes(noAnswer) && { isUnknown: true }) };
      },
    },
    diff: ({ present, isUnknown }) =>
      present
        ? []
        : [{ path: 'pull image', to: name, ...(isUnknown && { dependsOn: 'containerd, which does not answer' }) }],
    apply: (host) => pullImages(host, [name], { namespace }),
    needs: { images: async () => [name] },
  };
}

/** No reference has a space. */
const noAnswer = 'no answer';

/** ctr would wait for a missing socket, so check for it first. The filter value needs its own quotes. */
const findImage = (name: string, namespace: string, limit: Script): Script => sh`
if [ ! -S ${socket} ]; then :
elif command -v ctr >/dev/null; then ${limit}ctr --connect-timeout 5s -n ${namespace} images ls -q ${`name=="${name}"`} 2>/dev/null
elif [ ${namespace} = ${kubeletNamespace} ] && ${limit}${crictl} inspecti ${name} >/dev/null 2>&1; then echo ${name}
fi
:`;

/**
 * Normalizes a reference as containerd does (distribution/reference): the registry and tag are explicit, and a digest
 * replaces the tag.
 * @throws BadInput if the reference is invalid
 */
export function imageName(ref: string): string {
  const [, path = '', tag, digest] =
    /^([a-z0-9][^\s@"]*?)(?::([\w][\w.-]{0,127}))?(?:@(sha256:[0-9a-f]{64}))?$/i.exec(ref) ?? [];
  if (path === '' || path.endsWith('/') || path.includes('//'))
    throw badInput(`'${ref}' is not a valid image reference`, {
      fix: 'use a reference such as registry.k8s.io/pause:3.9',
    });
  const [first = '', ...rest] = path.split('/');
  const hasRegistry = rest.length > 0 && (/[.:]/.test(first) || first === 'localhost');
  const isDockerHub = !hasRegistry || first === 'docker.io' || first === 'index.docker.io';
  const name = hasRegistry ? rest.join('/') : path;
  const full = isDockerHub ? `docker.io/${name.includes('/') ? name : `library/${name}`}` : path;
  return digest === undefined ? `${full}:${tag ?? 'latest'}` : `${full}@${digest}`;
}

/** Enough for all control-plane images, without overloading a registry. */
const maxConcurrentPulls = 8;

/**
 * Pulls images concurrently, so that unpacking overlaps with downloading. Call it from a resource's `apply`.
 * @throws CommandFailed for the first image that failed, once the concurrent pulls have finished
 */
export async function pullImages(
  host: Writer,
  refs: readonly string[],
  { namespace = kubeletNamespace }: ImageOptions = {},
): Promise<void> {
  const names = [...new Set(refs.map(imageName))];
  for (let i = 0; i < names.length; i += maxConcurrentPulls)
    await pull(host, names.slice(i, i + maxConcurrentPulls), namespace);
}

/**
 * A pull is ended and repeated after this time without progress. A caching registry can be slow to start a layer,
 * so each further attempt waits that much longer, up to a limit: a rate limit can cause many attempts.
 */
const stallSeconds = 120;
const maxStallFactor = 4;

const defineWatchPull = shellFile(new URL('./transfers/watch-pull.sh', import.meta.url));

/** The script exits with this code plus the index of the image that failed. */
const firstPullExitCode = 72;

/**
 * Prefers crictl, which pulls through the CRI plugin exactly as the kubelet does. Without crictl, or for another
 * namespace, ctr pulls with the same mirror directory, and the CRI plugin detects the new image.
 *
 * containerd asks several URLs for a digest, or for a registry with mirrors. Its "not found" is then ambiguous, because
 * a 404 from one of them hides a dropped connection to another.
 */
async function pull(host: Writer, names: readonly string[], namespace: string): Promise<void> {
  const script = sh`
[ -S ${socket} ] || exit 70
command -v ctr >/dev/null || command -v crictl >/dev/null || exit 71
${defineRetry()}
${defineTimer()}
${defineWatchPull()}
pull_once() {
  if [ ${namespace} = ${kubeletNamespace} ] && command -v crictl >/dev/null; then exec ${crictl} pull "$1"; fi
  if [ -d /etc/containerd/certs.d ]; then set -- --hosts-dir /etc/containerd/certs.d "$1"; fi
  exec ctr -n ${namespace} images pull "$@"
}
attempt_pull() {
  local factor=$((retry_attempts < ${maxStallFactor} ? retry_attempts : ${maxStallFactor}))
  watch_pull ${socket} $((${scaledTimeout(stallSeconds)} * factor)) pull_once "$1"
}
pull() {
  case $1 in *@*) true ;; *) grep -qs '^\[host\.' "/etc/containerd/certs.d/\${1%%/*}/hosts.toml" ;; esac &&
    retry_ambiguous=': not found'
  retry attempt_pull "$1"
}
pulls= code=${firstPullExitCode}
for name in ${names}; do pull "$name" & pulls="$pulls $!"; done
for pid in $pulls; do
  wait "$pid" || { wait; exit $code; }
  code=$((code + 1))
done`;

  const what = `pull ${names.length > 1 ? `${names.length} images` : names.join('')}`;
  await runWithExitCodes(host, script, exitCodeErrors(names), { what, timeout: 1800 * names.length });
}

const exitCodeErrors = (names: readonly string[]): ExitCodeErrors => ({
  70: {
    message: `cannot pull ${names.join(', ')}: containerd is not running`,
    fix: 'start containerd first (role containerd); if it fails to start, check journalctl -u containerd',
    touched: false,
  },
  71: {
    message: `cannot pull ${names.join(', ')}: neither crictl nor ctr is installed`,
    fix: 'install crictl or ctr',
    touched: false,
  },
  ...Object.fromEntries(
    names.map((name, i) => [firstPullExitCode + i, { message: `cannot pull ${name}`, fix: pullFix, isTransfer: true }]),
  ),
});

const pullFix =
  'check the name, the tag and the mirrors in /etc/containerd/certs.d; for details, run ctr -n k8s.io images pull --hosts-dir /etc/containerd/certs.d IMAGE';

/**
 * File extensions of manifests in a bundle, by media type. A web server with this table can serve as a pull-only
 * registry (https://github.com/opencontainers/distribution-spec, "Pull"). roles/mirror configures one.
 */
export const manifestKinds = {
  'application/vnd.oci.image.index.v1+json': 'oci-index',
  'application/vnd.oci.image.manifest.v1+json': 'oci-manifest',
  'application/vnd.docker.distribution.manifest.list.v2+json': 'docker-list',
  'application/vnd.docker.distribution.manifest.v2+json': 'docker-manifest',
} as const;
