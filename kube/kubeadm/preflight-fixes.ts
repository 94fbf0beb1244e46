/** Returns one line per failed kubeadm preflight check. Checks with the same fix share a line. */
export function suggestPreflightFix(output: string): string | undefined {
  if (!output.includes('[preflight]')) return undefined;
  const checks = [...output.matchAll(/^[ \t]*\[ERROR ([^\]\n]+)\]: /gm)].map(([, check = '']) => check);
  return checks.length === 0 ? undefined : [...new Set(checks.map(checkFix))].join('\n');
}

function checkFix(check: string): string {
  const entry = checkFixes.find(([pattern]) => pattern.test(check));
  return entry === undefined
    ? `correct the problem that ${check} reports; if it does not apply to this host, add ${check} to kubeadm.ignorePreflightErrors`
    : check.replace(...entry);
}

const sysctlFix = (name: string): string =>
  `run \`npx konverge site --tags sysctl\`; if ${name} is still not 1, set it to 1 under \`sysctl\` in group_vars`;

/** Fixes by kubeadm check name (cmd/kubeadm/app/preflight/checks.go). Each pattern matches the whole name. */
const checkFixes: readonly (readonly [RegExp, string])[] = [
  [/^FileContent--proc-sys-net-ipv4-ip_forward$/, sysctlFix('net.ipv4.ip_forward')],
  [/^FileContent--proc-sys-net-ipv6-conf-default-forwarding$/, sysctlFix('net.ipv6.conf.default.forwarding')],
  [
    /^FileContent--proc-sys-net-bridge-(bridge-nf-call-ip6?tables)$/,
    'load the kernel module br_netfilter and set net.bridge.$1 to 1: `npx konverge site --tags sysctl`',
  ],
  [/^NumCPU$/, 'give the host at least 2 CPUs; for a test cluster, add NumCPU to kubeadm.ignorePreflightErrors'],
  [/^Mem$/, 'give the host at least 1700 MB of RAM; for a test cluster, add Mem to kubeadm.ignorePreflightErrors'],
  [/^Swap$/, 'turn swap off: `npx konverge site --tags swap`'],
  [/^Port-(\d+)$/, "stop the program that listens on port $1; `ss -ltnp 'sport = :$1'` on the host names it"],
  [
    /^(FileAvailable|DirAvailable)-.*$/,
    'the host has files of an earlier cluster: if that cluster is no longer needed, `npx konverge reset --limit HOST` deletes them and its etcd data',
  ],
  [/^FileExisting-(.+)$/, 'install $1 on the host'],
  [
    /^(CRI|ContainerRuntimeVersion)$/,
    'check containerd on the host (`journalctl -u containerd`); `npx konverge site --tags containerd` configures and starts it',
  ],
  [
    /^ImagePull$/,
    'check that the host can reach the image registry (DNS, proxy, firewall), or set `mirror` in group_vars',
  ],
  [/^KubeletVersion$/, 'install the kubelet of versions.kubernetes: `npx konverge site --tags kube-packages`'],
  [
    /^SystemVerification$/,
    'boot a kernel with the version, options and cgroups that kubeadm names; in a container, add SystemVerification to kubeadm.ignorePreflightErrors',
  ],
  [/^ExternalEtcd.*$/, 'check that etcd is healthy and reachable from this host: `npx konverge status`'],
  [/^CreateJob$/, 'the cluster could not run a test pod: `npx konverge status` shows which nodes are not ready'],
];
