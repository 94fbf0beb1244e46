import { groups, type HostName, hostNames } from '../lab/layout.ts';

/** A way to damage a host of an existing cluster. `HOST` is replaced with the host's name. */
export interface Damage {
  /** The hosts to which it applies. */
  readonly hosts: readonly HostName[];
  /** The resource that repairs it, as a prefix of `ROLE KIND ID`. */
  readonly resource: string;
  /** Runs as root on the host. Must work after any earlier damage. */
  readonly command: string;
  /** Set if it and another damage affect each other, so that it needs a round of its own. */
  readonly isAlone?: boolean;
}

const damage =
  (hosts: readonly HostName[]) =>
  (role: string) =>
  (resource: string, command: string): Damage => ({ hosts, resource: `${role} ${resource}`, command });
const any = damage(hostNames);
const controlPlane = damage(groups.controlPlane);
/** Cluster objects are repaired by the first healthy control-plane node. */
const cluster = damage([groups.controlPlane[0]]);

const naming = any('hostname');
const proxyAndCa = any('proxy-and-ca');
const kernel = any('sysctl');
const clock = any('chrony');
const containerd = any('containerd');
const buildkit = any('buildkit');
const packages = any('kube-packages');
const haproxy = controlPlane('haproxy');
const keepalived = controlPlane('keepalived');
const calico = cluster('calico');
const settings = controlPlane('control-plane-config');

const systemd = '/etc/systemd/system';
const parameters = 'sysctls 99-zz-konverge.conf';
const modules = 'kernelModule overlay br_netfilter nf_conntrack';
const chronyConf = '/etc/chrony/chrony.conf';
const containerdConf = '/etc/containerd/config.toml';
const kubePackages = 'pkg kubeadm kubelet kubectl';
const kubectl = 'kubectl --kubeconfig /etc/kubernetes/admin.conf';
const manifests = '/etc/kubernetes/manifests';
const edited = (configMap: string, from: string, to: string): string =>
  `${kubectl} -n kube-system get configmap ${configMap} -o yaml | sed 's/${from}/${to}/' | ${kubectl} replace -f -`;
const withoutImage = (name: string): string =>
  `c='/usr/local/bin/ctr -n k8s.io images'; $c rm $($c ls -q | grep /${name}:)`;
const appendComment = "printf '# by hand\\n' >>";
/** Replaces the file, because a write to a program that is running fails with "Text file busy". */
const alteredProgram = (path: string): string =>
  `cp -p ${path} ${path}.new && echo >>${path}.new && mv ${path}.new ${path}`;

/** Applied in this order, so a damage that needs a tool precedes the one that breaks it. */
export const damages: readonly Damage[] = [
  // Cluster objects and control-plane configuration.
  calico('manifest calico', `${kubectl} -n kube-system set env daemonset/calico-node -c calico-node NODENAME=other`),
  calico('manifest calico', `${kubectl} -n kube-system delete deployment calico-kube-controllers`),
  calico('manifest calico', `${kubectl} -n kube-system set image deployment/calico-typha calico-typha=other`),
  controlPlane('kubeadm-join')(
    'command mark Node HOST as control plane',
    `${kubectl} label node HOST node-role.kubernetes.io/control-plane-`,
  ),
  cluster('kube-proxy-config')(
    'kube-proxy KubeProxyConfiguration',
    edited('kube-proxy', 'maxPerCore: 0', 'maxPerCore: 1'),
  ),
  cluster('control-plane-config')(
    'command ConfigMap kubeadm-config',
    edited('kubeadm-config', 'clusterName: lab', 'clusterName: other'),
  ),
  settings(
    'static-pod kube-scheduler',
    `sed -i 's/^    - kube-scheduler$/&\\n    - --v=1/' ${manifests}/kube-scheduler.yaml`,
  ),
  settings(
    'static-pod kube-controller-manager',
    `sed -i '/--use-service-account-credentials/d' ${manifests}/kube-controller-manager.yaml`,
  ),
  // While this repair is pending, `--check` does not predict the changes of kubeadm-join.
  {
    ...controlPlane('kubeadm-files')('kubeadm-certificate apiserver', 'rm -f /etc/kubernetes/pki/apiserver.crt'),
    isAlone: true,
  },
  any('kube-images')('images Kubernetes', withoutImage('coredns')),
  // containerd pulls this image again as soon as a pod starts.
  { ...any('kube-images')('images Kubernetes', withoutImage('pause')), isAlone: true },

  // Host names, proxy and trusted CAs.
  naming('hostname HOST', 'echo another >/proc/sys/kernel/hostname'),
  naming('hostname HOST', 'echo another >/etc/hostname'),
  naming(
    'block /etc/hosts: cluster',
    "sed -i '/^# BEGIN cluster (konverge)$/,/^# END cluster (konverge)$/d' /etc/hosts",
  ),
  naming('block /etc/hosts: cluster', "sed -i 's/^10\\.77\\.0\\.100/10.77.0.101/' /etc/hosts"),
  naming('edit /etc/hosts: HOST does not resolve to loopback', 'echo "127.0.1.1 HOST" >>/etc/hosts'),
  proxyAndCa(
    'blockAbsent /root/.curlrc: no proxy',
    "printf '# BEGIN proxy (konverge)\\n# END proxy (konverge)\\n' >>/root/.curlrc",
  ),
  proxyAndCa('absent /etc/apt/apt.conf.d/80konverge-proxy', "echo '// by hand' >/etc/apt/apt.conf.d/80konverge-proxy"),
  proxyAndCa(
    'command system trust store',
    'touch -d "1 minute ago" /etc/ssl/certs/ca-certificates.crt && touch /usr/local/share/ca-certificates',
  ),

  // Swap, kernel parameters and modules.
  any('swap')('swapOff swap', "echo '/swapfile none swap sw 0 0' >>/etc/fstab"),
  any('swap')(
    'swapOff swap',
    "printf '[Service]\\nExecStart=/bin/true\\n[Install]\\nWantedBy=multi-user.target\\n' >/etc/systemd/system/zramswap.service && systemctl enable -q zramswap",
  ),
  kernel(parameters, 'echo 77 >/proc/sys/net/ipv4/tcp_fin_timeout'),
  kernel(parameters, 'echo 128 >/proc/sys/net/core/somaxconn'),
  kernel(parameters, 'echo 0 >/proc/sys/net/ipv4/ip_forward'),
  kernel(parameters, 'echo net.ipv4.ip_forward=0 >/etc/sysctl.d/99-zz-konverge.conf'),
  kernel(parameters, 'rm -f /etc/sysctl.d/99-zz-konverge.conf'),
  kernel(modules, 'rm -f /etc/modules-load.d/konverge.conf'),
  kernel(modules, 'echo dummy >/etc/modules-load.d/konverge.conf'),

  // Time.
  clock('timezone Asia/Shanghai', 'ln -sfn /usr/share/zoneinfo/Europe/Paris /etc/localtime'),
  clock('timezone Asia/Shanghai', 'echo Europe/Paris >/etc/timezone'),
  clock(`file ${chronyConf}`, `${appendComment}${chronyConf}`),
  clock(`file ${chronyConf}`, `chmod 0600 ${chronyConf}; chown _chrony ${chronyConf}`),
  clock('service chrony.service', 'systemctl stop chrony'),
  clock('service chrony.service', 'systemctl disable --quiet chrony'),
  clock(
    'unit chrony.service.d/konverge-container.conf',
    `rm -f ${systemd}/chrony.service.d/konverge-container.conf; systemctl daemon-reload`,
  ),
  clock(
    'unit chrony.service.d/konverge-container.conf',
    `${appendComment}${systemd}/chrony.service.d/konverge-container.conf`,
  ),
  clock('unit chrony.service.d/konverge-container.conf', 'systemctl mask --now --quiet chrony'),

  // CLI tools and CNI plugins.
  any('crictl')('file /etc/crictl.yaml', 'rm -f /etc/crictl.yaml'),
  any('crictl')('file /etc/crictl.yaml', 'touch /etc/crictl.yaml; chown 1000:1000 /etc/crictl.yaml'),
  any('crictl')('archive crictl', 'rm -f /usr/local/bin/crictl'),
  any('nerdctl')('file /etc/nerdctl/nerdctl.toml', 'ln -sfn /dev/null /etc/nerdctl/nerdctl.toml'),
  any('nerdctl')('archive nerdctl', 'chmod 0644 /usr/local/bin/nerdctl'),
  any('cni-plugins')('archive cni-plugins', 'rm -f /opt/cni/bin/portmap'),
  any('cni-plugins')('archive cni-plugins', alteredProgram('/opt/cni/bin/loopback')),
  any('cni-plugins')('archive cni-plugins', 'rm -f /var/lib/konverge/archives/cni-plugins'),

  // Repositories and packages.
  packages('packageRepo kubernetes', 'rm -f /etc/apt/sources.list.d/kubernetes.sources'),
  packages('packageRepo kubernetes', `${appendComment}/etc/apt/sources.list.d/kubernetes.sources`),
  packages('packageRepo kubernetes', 'rm -f /etc/apt/keyrings/kubernetes.asc'),
  packages(kubePackages, 'apt-mark unhold kubelet'),
  packages(kubePackages, 'apt-mark unhold kubeadm kubectl'),
  packages('service kubelet.service', 'systemctl disable --quiet kubelet'),
  any('kubeadm-join')('command restart the kubelet to register Node HOST', 'systemctl stop kubelet'),
  packages(kubePackages, 'dpkg --remove --force-depends --force-hold kubectl'),
  any('package-repos')('pkg ca-certificates', 'dpkg --remove --force-depends ethtool'),

  // API server load balancer, kubeconfig and Calico manifest.
  haproxy('file /etc/haproxy/haproxy.cfg', `${appendComment}/etc/haproxy/haproxy.cfg; systemctl reload haproxy || :`),
  haproxy('file /etc/haproxy/haproxy.cfg', "sed -i 's/^.*maxconn.*$//' /etc/haproxy/haproxy.cfg"),
  haproxy('service haproxy.service', 'systemctl stop haproxy'),
  haproxy('service haproxy.service', 'systemctl mask --quiet haproxy'),
  keepalived('file /etc/keepalived/keepalived.conf', 'chmod 0644 /etc/keepalived/keepalived.conf'),
  keepalived('file /etc/keepalived/check-haproxy.sh', 'rm -f /etc/keepalived/check-haproxy.sh'),
  keepalived('service keepalived.service', 'systemctl disable --now --quiet keepalived'),
  controlPlane('kubeconfig')('command ~root/.kube/config', 'chmod 0644 /root/.kube/config'),
  controlPlane('kubeconfig')('command ~root/.kube/config', 'rm -f /root/.kube/config'),
  controlPlane('calico')(
    'download /etc/kubernetes/konverge/calico-upstream.yaml',
    'rm -f /etc/kubernetes/konverge/calico-upstream.yaml',
  ),

  // Container runtime.
  buildkit('file /etc/buildkit/buildkitd.toml', `${appendComment}/etc/buildkit/buildkitd.toml`),
  buildkit('unit buildkit.service', `${appendComment}${systemd}/buildkit.service`),
  buildkit('unit buildkit.service', `rm -f ${systemd}/buildkit.service`),
  buildkit('service buildkit.service', 'systemctl kill -s KILL buildkit; systemctl stop buildkit'),
  any('runc')('download /usr/local/sbin/runc', alteredProgram('/usr/local/sbin/runc')),
  containerd('file /etc/containerd/certs.d/mirror:5000/hosts.toml', 'rm -rf /etc/containerd/certs.d'),
  containerd(`file ${containerdConf}`, `${appendComment}${containerdConf}; systemctl restart containerd || :`),
  containerd(`file ${containerdConf}`, `rm -f ${containerdConf}`),
  containerd('unit containerd.service', `rm -f ${systemd}/containerd.service; systemctl daemon-reload`),
  containerd('unit containerd.service', `ln -sfn /dev/null ${systemd}/containerd.service; systemctl daemon-reload`),
  containerd('archive containerd', 'rm -f /usr/local/bin/ctr'),
  containerd('service containerd.service', 'systemctl stop containerd'),
];
