import { parseReport } from '../../kube/host/report.ts';
import { findRejectedGates, findRemovedFlags } from '../../kube/kubeadm/component-flags.ts';
import { kubeletClientFile } from '../../kube/paths.ts';
import { type Diagnostic, type Probe, sh } from '../../lib/index.ts';
import { isAtLeast, named, problemIf } from '../../lib/internal.ts';
import type { UpgradePreflightVars } from './vars.ts';

interface HostUpgradeState {
  /** Free MiB under /etc/kubernetes, where kubeadm backs up the etcd data. */
  readonly free: number;
  /** Size of the etcd data in MiB, or 0 if the host has none. */
  readonly etcd: number;
  readonly cgroup2: boolean;
  /** The kubelet flags set in files on the host. */
  readonly kubeletFlags: readonly string[];
  /** The value of its --feature-gates. */
  readonly kubeletGates?: string;
  /** Paths of expired certificates. */
  readonly expired: readonly string[];
}

/** Without SSL_CERT_FILE, OpenSSL 3.0 would spend most of its time on loading the system's CAs. */
export function hostUpgradeProbe(dataDir: string): Probe<HostUpgradeState> {
  return {
    script: named(
      'host-upgrade',
      sh`echo "free $(df -Pk /etc/kubernetes 2>/dev/null | awk 'NR == 2 { print int($4 / 1024) }')"
echo "etcd $(du -sm ${dataDir}/member 2>/dev/null | cut -f 1)"
echo "cgroup $(stat -fc %T /sys/fs/cgroup)"
{
  # The upgrade removes these two flags from kubeadm's file when they become obsolete.
  sed 's/--container-runtime=[^ ]*//; s/--pod-infra-container-image=[^ ]*//' /var/lib/kubelet/kubeadm-flags.env
  cat /etc/default/kubelet /etc/sysconfig/kubelet
} 2>/dev/null | grep -v '^ *#' | grep -oE -e '--feature-gates=[^ ]*|--[a-z][a-z-]*' | sed 's/^--feature-gates=/gates /; s/^--/flag /'
command -v openssl >/dev/null || exit 0
for f in /etc/kubernetes/pki/*.crt /etc/kubernetes/pki/etcd/*.crt ${kubeletClientFile}; do
  [ ! -f "$f" ] || SSL_CERT_FILE=/dev/null openssl x509 -in "$f" -noout -checkend 0 >/dev/null 2>&1 || echo "expired $f"
done
exit 0`,
    ),
    parse(out) {
      const values = parseReport(out.toString('utf8'));
      return {
        free: Number(values('free')[0]),
        etcd: Number(values('etcd')[0]),
        cgroup2: values('cgroup')[0] === 'cgroup2fs',
        kubeletFlags: values('flag'),
        kubeletGates: values('gates').join(','),
        expired: values('expired'),
      };
    },
  };
}

/** MiB that must remain free after the etcd backup, because images and logs keep growing. */
const reservedMiB = 1024;

/** Checks what the kubelet of `version` needs in order to start. */
export function checkKubelet(
  state: HostUpgradeState,
  { version, kubelet, kubeletExtraArgs }: Pick<UpgradePreflightVars, 'version' | 'kubelet' | 'kubeletExtraArgs'>,
): readonly Diagnostic[] {
  const rejected = [
    ...findRemovedFlags('kubelet', [...state.kubeletFlags, ...Object.keys(kubeletExtraArgs)], version),
    ...findRejectedGates(state.kubeletGates ?? '', version),
  ];
  return [
    ...problemIf(rejected.length > 0, {
      message: `kubelet ${version} would not start with ${rejected.join(', ')}`,
      fix: 'remove the flags from kubeadm.kubeletExtraArgs, /var/lib/kubelet/kubeadm-flags.env and /etc/default/kubelet or /etc/sysconfig/kubelet',
    }),
    ...problemIf(!state.cgroup2 && isAtLeast(version, '1.35') && kubelet['failCgroupV1'] !== false, {
      message: `kubelet ${version} does not start on hosts with cgroup v1`,
      fix: 'boot with systemd.unified_cgroup_hierarchy=1, or stay below 1.35',
    }),
  ];
}

export function checkHost(state: HostUpgradeState, vars: UpgradePreflightVars): readonly Diagnostic[] {
  const { version, containerd } = vars;
  const hasSpace = state.etcd === 0 || state.free >= state.etcd + reservedMiB;
  return [
    ...problemIf(!hasSpace, {
      message: `only ${state.free} MiB are free under /etc/kubernetes, where kubeadm backs up ${state.etcd} MiB of etcd data`,
      fix: `free ${state.etcd + reservedMiB - state.free} MiB; backups from earlier upgrades are in /etc/kubernetes/tmp`,
    }),
    ...checkKubelet(state, vars),
    // KEP-4033: the kubelet of 1.39 is announced to require the RuntimeConfig call of CRI, which containerd has since 2.0.
    ...problemIf(containerd.startsWith('1.') && isAtLeast(version, '1.39'), {
      message: `Kubernetes ${version} needs containerd 2`,
      fix: 'set versions.containerd to a 2.x release',
    }),
    ...state.expired.map((path) => ({
      message: `${path} has expired`,
      fix: 'renew the certificates first: npx konverge renew',
    })),
  ];
}
