import { type Probe, sh } from '../../lib/index.ts';
import { atLeast, kubeletClientFile } from '../../lib/kubernetes/internal.ts';
import type { Complaint } from '../preflight/complaint.ts';
import { droppedFlags } from './removed-flags.ts';
import type { UpgradePreflightVars } from './vars.ts';

export interface HostSide {
  /** MiB free where kubeadm copies the data of etcd to */
  readonly free: number;
  /** MiB of the data of etcd; 0 = none here */
  readonly etcd: number;
  readonly cgroup2: boolean;
  /** flags that files of this host give to the kubelet */
  readonly kubeletFlags: readonly string[];
  /** certificates that have expired */
  readonly expired: readonly string[];
}

/** Reads what only the host itself knows. */
export function hostSide(dataDir: string): Probe<HostSide> {
  return {
    script: sh`echo "free $(df -Pm /etc/kubernetes 2>/dev/null | awk 'NR == 2 { print $4 }')"
echo "etcd $(du -sm ${dataDir}/member 2>/dev/null | cut -f 1)"
echo "cgroup $(stat -fc %T /sys/fs/cgroup)"
{
  # Its own file: these two kubeadm takes out itself when their time has come.
  sed 's/--container-runtime=[^ ]*//; s/--pod-infra-container-image=[^ ]*//' /var/lib/kubelet/kubeadm-flags.env
  cat /etc/default/kubelet /etc/sysconfig/kubelet
} 2>/dev/null | grep -o -e '--[a-z][a-z-]*' | sed 's/^--/flag /'
command -v openssl >/dev/null || exit 0
for f in /etc/kubernetes/pki/*.crt /etc/kubernetes/pki/etcd/*.crt ${kubeletClientFile}; do
  [ ! -f "$f" ] || openssl x509 -in "$f" -noout -checkend 0 >/dev/null 2>&1 || echo "expired $f"
done
exit 0`,
    parse(out) {
      const said = out
        .toString('utf8')
        .split('\n')
        .map((line) => line.split(' '));
      const all = (word: string): readonly string[] =>
        said.filter(([first]) => first === word).map(([, rest = '']) => rest);
      return {
        free: Number(all('free')[0]),
        etcd: Number(all('etcd')[0]),
        cgroup2: all('cgroup')[0] === 'cgroup2fs',
        kubeletFlags: all('flag'),
        expired: all('expired'),
      };
    },
  };
}

/** MiB that must be left when etcd’s data has been copied: images and logs go on growing. */
const spare = 1024;

export function hostComplaints(seen: HostSide, vars: UpgradePreflightVars): readonly Complaint[] {
  const { version, containerd } = vars;
  const flags = droppedFlags('kubelet', [...seen.kubeletFlags, ...Object.keys(vars.kubeletExtraArgs)], version);
  return [
    ...(seen.etcd === 0 || seen.free >= seen.etcd + spare
      ? []
      : [
          {
            what: `${seen.free} MiB are free below /etc/kubernetes, where kubeadm copies the ${seen.etcd} MiB of etcd to`,
            fix: `free ${seen.etcd + spare - seen.free} MiB: copies of earlier upgrades are in /etc/kubernetes/tmp`,
          },
        ]),
    ...(flags.length === 0
      ? []
      : [
          {
            what: `the kubelet of ${version} would not start with ${flags.join(', ')}`,
            fix: 'take them out of kubeadm.kubeletExtraArgs, /var/lib/kubelet/kubeadm-flags.env and /etc/default/kubelet or /etc/sysconfig/kubelet',
          },
        ]),
    ...(seen.cgroup2 || !atLeast(version, '1.35')
      ? []
      : [
          {
            what: `the kubelet of ${version} refuses hosts with cgroup v1`,
            fix: 'boot with systemd.unified_cgroup_hierarchy=1, or stay below 1.35',
          },
        ]),
    ...(containerd.startsWith('1.') && atLeast(version, '1.36')
      ? [{ what: `Kubernetes ${version} needs containerd 2`, fix: 'set versions.containerd to a release of 2.x' }]
      : []),
    ...seen.expired.map((path) => ({
      what: `${path} has expired`,
      fix: 'renew the certificates first: npx konverge renew',
    })),
  ];
}
