import { type KonvergeError, refused, removal, type Script, sh, type Writer } from '../../index.ts';
import { criSocket } from '../paths.ts';

const folder = '/var/lib/kubelet';
const isMounted = 65;

// mountinfo, proc(5): the fifth field is where, with blanks as \040, and no link in it. The folder itself may be a mount of its own.
const defineMounts = (others: readonly string[]): Script => sh`${removal}
top=$(readlink -f ${folder})
decoded() {
  while IFS= read -r path; do
    printf '%b\n' "$(printf '%s' "$path" | sed 's/\\\([0-7][0-7][0-7]\)/\\0\1/g')"
  done
}
mounts() {
  below=$(printf '%s/' "$top" | sed -e 's/\\/\\134/g' -e 's/ /\\040/g') \
    awk 'index($5, ENVIRON["below"]) == 1 { print $5 }' /proc/self/mountinfo | decoded
}
foreign() {
  mounts | while IFS= read -r path; do
    case $path in "$top"/pods/* | "$top"/plugins/*) ;; *) printf '%s\n' "$path" ;; esac
  done
  unmounted ${others} 2>&1 | sed -n 's/^mounted: //p' | decoded
}`;

/**
 * The kubelet and its pods have stopped, and nothing is mounted below the kubelet's folder, or at or below `others`. What pods
 * had mounted is unmounted; kubeadm, which empties the folder, would else delete what is on a volume that is still there.
 * @throws Refused when something is mounted there that no pod has brought, before anything was stopped; or when a volume
 * cannot be unmounted
 */
export async function stopPodsAndUnmount(host: Writer, others: readonly string[]): Promise<void> {
  const what = 'stop the kubelet and its pods';
  const result = await host.run(stopAndUnmount(others), { what, timeout: 900, okCodes: [0, isMounted] });
  if (result.code === 0) return;
  const [kind = '', ...paths] = result.stdout.toString('utf8').trim().split('\n');
  if (kind === 'foreign') throw unmanagedMountsError(paths);
  throw refused(wouldBe(paths), {
    touched: true,
    fix: 'a process still uses it (`fuser -vm PATH`), or its server does not answer: end that, unmount it, and run again',
  });
}

/** Prints `mounted PATH` for whatever is mounted there and no pod has brought. */
export const listUnmanagedMounts = (others: readonly string[]): Script => sh`${defineMounts(others)}
foreign | sed 's/^/mounted /'`;

export const unmanagedMountsError = (paths: readonly string[]): KonvergeError =>
  refused(wouldBe(paths), {
    touched: false,
    fix: 'no pod has mounted it: unmount it, then run again',
  });

const wouldBe = (paths: readonly string[]): string =>
  `what is mounted at ${paths.join(', ')} would be deleted with what Kubernetes keeps there`;

const stopAndUnmount = (others: readonly string[]): Script => sh`${defineMounts(others)}
left=$(foreign)
[ -z "$left" ] || { printf 'foreign\n%s\n' "$left"; exit ${isMounted}; }
systemctl stop kubelet 2>/dev/null
if command -v crictl >/dev/null; then
  for pod in $(crictl --runtime-endpoint ${criSocket} pods -q 2>/dev/null); do
    timeout 90 crictl --runtime-endpoint ${criSocket} stopp "$pod" >/dev/null 2>&1 </dev/null
    timeout 90 crictl --runtime-endpoint ${criSocket} rmp "$pod" >/dev/null 2>&1 </dev/null
  done
fi
mounts | sort -r | while IFS= read -r path; do timeout 60 umount "$path" 2>/dev/null; done
left=$(mounts)
[ -z "$left" ] || { printf 'busy\n%s\n' "$left"; exit ${isMounted}; }`;
