import { type KonvergeError, refused, removal, type Script, sh, type Writer } from '../../lib/index.ts';
import { criSocket } from '../paths.ts';

const kubeletDir = '/var/lib/kubelet';
const mountedExitCode = 65;

// The fifth field of mountinfo is the mount point, with symlinks resolved and spaces escaped as \040: proc(5). The
// kubelet directory may itself be a mount point.
const defineMounts = (otherDirs: readonly string[]): Script => sh`${removal}
top=$(readlink -f ${kubeletDir})
unescape() {
  while IFS= read -r path; do
    printf '%b\n' "$(printf '%s' "$path" | sed 's/\\\([0-7][0-7][0-7]\)/\\0\1/g')"
  done
}
mounts() {
  prefix=$(printf '%s/' "$top" | sed -e 's/\\/\\134/g' -e 's/ /\\040/g') \
    awk 'index($5, ENVIRON["prefix"]) == 1 { print $5 }' /proc/self/mountinfo | unescape
}
unmanaged() {
  mounts | while IFS= read -r path; do
    case $path in "$top"/pods/* | "$top"/plugins/*) ;; *) printf '%s\n' "$path" ;; esac
  done
  unmounted ${otherDirs} 2>&1 | sed -n 's/^mounted: //p' | unescape
}`;

/**
 * Stops the kubelet and its pods, and unmounts the pod volumes. kubeadm empties the kubelet directory and would
 * otherwise delete the data on them.
 * @throws Refused before stopping anything if the kubelet directory or `otherDirs` contain a mount that does not belong
 * to a pod, or later if a volume cannot be unmounted
 */
export async function stopPodsAndUnmount(host: Writer, otherDirs: readonly string[]): Promise<void> {
  const what = 'stop the kubelet and its pods';
  const result = await host.run(stopAndUnmount(otherDirs), { what, timeout: 900, okCodes: [0, mountedExitCode] });
  if (result.code === 0) return;
  const [kind = '', ...paths] = result.stdout.toString('utf8').trim().split('\n');
  if (kind === 'unmanaged') throw unmanagedMountsError(paths);
  throw refused(describeDataLoss(paths), {
    touched: true,
    fix: 'stop the process that uses the mount (`fuser -vm PATH`) or restore its server, unmount it, then run again',
  });
}

/** Prints `mounted PATH` for each mount in these directories that does not belong to a pod. */
export const listUnmanagedMounts = (otherDirs: readonly string[]): Script => sh`${defineMounts(otherDirs)}
unmanaged | sed 's/^/mounted /'`;

export const unmanagedMountsError = (paths: readonly string[]): KonvergeError =>
  refused(describeDataLoss(paths), {
    touched: false,
    fix: 'unmount it (it does not belong to a pod), then run again',
  });

const describeDataLoss = (paths: readonly string[]): string =>
  `a reset would delete the data mounted at ${paths.join(', ')}`;

const stopAndUnmount = (otherDirs: readonly string[]): Script => sh`${defineMounts(otherDirs)}
remaining=$(unmanaged)
[ -z "$remaining" ] || { printf 'unmanaged\n%s\n' "$remaining"; exit ${mountedExitCode}; }
systemctl stop kubelet 2>/dev/null
if command -v crictl >/dev/null; then
  for pod in $(crictl --runtime-endpoint ${criSocket} pods -q 2>/dev/null); do
    timeout 90 crictl --runtime-endpoint ${criSocket} stopp "$pod" >/dev/null 2>&1 </dev/null
    timeout 90 crictl --runtime-endpoint ${criSocket} rmp "$pod" >/dev/null 2>&1 </dev/null
  done
fi
mounts | sort -r | while IFS= read -r path; do timeout 60 umount "$path" 2>/dev/null; done
remaining=$(mounts)
[ -z "$remaining" ] || { printf 'busy\n%s\n' "$remaining"; exit ${mountedExitCode}; }`;
