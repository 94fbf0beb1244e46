// The differences that need no `--accept`. docs/operations/adopt.md summarizes this list.

import { posix } from 'node:path';
import {
  findFlagConflict,
  findReservedFlag,
  isRedundantFlag,
} from '../../../cluster/features/kubeadm/checks/reserved-flags.ts';
import { encryptionFile } from '../../../kube/encryption/config.ts';
import { componentFilesRoot } from '../../../kube/kubeadm/component-files.ts';
import { listBuiltInSans, normalizeName } from '../read/cluster.ts';
import { kubernetesRepository } from '../read/survey.ts';
import { type Difference, listValues } from './fields.ts';
import type { Subject } from './subject.ts';

type Test = (difference: Difference, subject: Subject) => boolean;

/** A pattern for `ID KEY`, such as `containerd.service LimitNOFILE`, and what else must hold. */
type Rule = readonly [field: RegExp, test?: Test];

const isAdded: Test = ({ from }) => from === undefined;

/** The old value matches the pattern, or there is none. */
const was =
  (pattern: RegExp): Test =>
  ({ from }) =>
    from === undefined || pattern.test(from);

const isRaised: Test = ({ from, to }) => to === 'infinity' || Number(from) <= Number(to);

const repositoryOf = (image = ''): string => image.replace(/[:@][^/]*$/, '');

const isReservedValue: Test = ({ key, from }, { vars }) => {
  const [name, flag] = key.startsWith('--')
    ? (['kubeletExtraArgs', key.slice(2)] as const)
    : (['kubelet', key] as const);
  if (isRedundantFlag(name, flag, from, vars)) return true;
  const isReserved = findReservedFlag(name, flag) !== undefined && !/^cluster-?dns$/i.test(flag);
  return from !== undefined && isReserved && findFlagConflict(name, flag, from, vars) === undefined;
};

/** Whether a volume serves only flags that get another path. Those flags are compared by themselves. */
const holdsMovedFiles: Test = ({ key, from, replacement: { before, after } }) => {
  const [fields, others] = from === undefined ? [after, before] : [before, after];
  const mount = /^volumes\.(.+)\.(?:readOnly|hostPath\.\w+)$/.exec(key)?.[1] ?? key;
  const flags = fields.filter(([name, path]) => name.startsWith('--') && `${path}/`.startsWith(posix.join(mount, '/')));
  return flags.length > 0 && flags.every(([name, path]) => !listValues(others, name).includes(path));
};

/** Whether a name belongs to another host, or is one of those that kubeadm and Kubespray give every certificate. */
const isStandardName: Test = ({ from }, { api, hosts }) =>
  from === undefined ||
  /^(?:::1|etcd(?:\.kube-system(?:\.svc(?:\..+)?)?)?)$/.test(from) ||
  listBuiltInSans(api, hosts).map(normalizeName).includes(normalizeName(from));

const rules: readonly Rule[] = [
  // Settings that konverge adds to these files and objects, where the old ones had none.
  [/^(?:containerd\S*|kubelet\.service|etcd\.\w+|kubeadm-config|certificate|chrony|crictl|nerdctl) /, isAdded],

  // Units: descriptions, the usual order of startup, restarts and higher limits.
  [/\.service (?:Description|Documentation|RestartSec|StartLimit\w+|NotifyAccess)$/],
  [
    /\.service (?:After|Wants|WantedBy)$/,
    was(/^(?:(?:network[\w-]*|local-fs|multi-user)\.target|(?:dbus|containerd)\.service)$/),
  ],
  [/\.service Restart$/, was(/^(?:always|on-failure)$/)],
  [/\.service Limit(?:NOFILE|NPROC|MEMLOCK)$/, isRaised],
  [/^containerd\.service LimitNOFILE$/, ({ from, to }) => from === 'infinity' && Number(to) >= 2 ** 20],
  [/^containerd\.service ExecStart$/, was(/^\S*\/containerd$/)],
  [/\.service ExecStartPre$/, was(/^-?\S*modprobe overlay$|^\/bin\/mkdir -p \/sys\/fs\/cgroup\/\S+$/)],
  [
    /\.service EnvironmentFile$/,
    was(
      /^-?\/(?:etc\/(?:default\/kubelet|sysconfig\/kubelet|kubernetes\/kubelet\.env|etcd\.env)|var\/lib\/kubelet\/kubeadm-flags\.env)$/,
    ),
  ],
  [/^kubelet\.service Environment\.PATH$/, was(/^(?:(?:\/usr(?:\/local)?)?\/s?bin:?)+$/)],

  // containerd: the same programs, images and registries under konverge's paths and names.
  [
    /^containerd (?:version|registry\.config_path|.*\.runc\.options\.SystemdCgroup)$/,
    was(/^(?:\d|true|false|)$|\/etc\/containerd\/certs\.d/),
  ],
  [/^containerd .*\.runc\.options\.BinaryName$/, was(/(?:^|\/)runc$/)],
  [/^containerd (?:imports|.*\.base_runtime_spec)$/, was(/^\/etc\/containerd\/(?:config\.toml|cri-base\.json)$/)],
  [
    /^containerd (?:sandbox_image|pinned_images\.sandbox)$/,
    ({ from = '', to }) => /^(?:registry\.k8s|k8s\.gcr)\.io\//.test(from) || repositoryOf(from) === repositoryOf(to),
  ],
  [/^containerd\.spec (?:ociVersion|linux\.cgroupsPath)$/],
  [
    /^containerd\.spec process\.rlimits\.(?:hard|soft)$/,
    ({ from }, { vars }) => Number(from) <= vars.containerd.openFiles,
  ],
  [/^hosts\.toml (?!.*capabilities$)/, isAdded],
  [/^hosts\.toml server$/, was(/^https:\/\/docker\.io$/)],
  [/^hosts\.toml .*capabilities$/, ({ key, replacement: { before } }) => listValues(before, key).length === 0],

  // The kubelet: unset values, and those that follow from the inventory, the package and the runtime.
  [/^kubelet /, ({ from, to }) => [from, to].every((value) => /^(?:0s?)?$/.test(value ?? ''))],
  [/^kubelet --(?:(?:bootstrap-)?kubeconfig|config|pod-infra-container-image|hostname-override|node-ip)$/],
  [
    /^kubelet (?:--container-runtime-endpoint|containerRuntimeEndpoint|cgroupDriver|healthz\w+|rotateCertificates|resolvConf)$/,
    isAdded,
  ],
  [/^kubelet /, isReservedValue],

  // The control plane: what kubeadm derives from the flags and the host, and files that move with their content.
  [
    /^(?:kube-\S+|etcd) (?:\w+Probe\.httpGet\.(?:host|port|path|scheme)|ports\..*|metadata\.annotations\.(?:kubeadm|konverge).*)$/,
  ],
  [/^(?:kube-\S+|etcd) volumes\..*\.hostPath\.type$/],
  [/^(?:kube-\S+|etcd) startupProbe\.failureThreshold$/, isRaised],
  [/^kube-\S+ volumes\./, holdsMovedFiles],
  [/^kube-\S+ volumes\.\/(?:etc|usr).*\/(?:ca-certificates|pki|ca-trust|certs)\./, isAdded],
  [/^kube-\S+ --/, ({ to }) => to?.startsWith(`${componentFilesRoot}/`) === true || to === encryptionFile],
  [
    /^kube-apiserver --/,
    ({ key, from }, { settings }) => from === undefined && key.slice(2) in settings.apiServer.extraArgs,
  ],
  [/^kube-apiserver --bind-address$/, was(/^(?:::|0\.0\.0\.0)$/)],
  [/^kube-apiserver --etcd-(?:servers|cafile|certfile|keyfile)$/, (_, { vars }) => vars.cluster.etcd === 'external'],
  [
    /^kube-controller-manager --(?:allocate-node-cidrs|cluster-cidr|service-cluster-ip-range|node-cidr-mask-size)$/,
    isAdded,
  ],
  [
    /^kube-controller-manager --node-cidr-mask-size-ipv4$/,
    ({ from = '', replacement }) => listValues(replacement.after, '--node-cidr-mask-size').includes(from),
  ],
  [
    /^kubeadm-config (?:apiVersion|controlPlaneEndpoint|apiServer\.timeoutForControlPlane|etcd\.external\..*|dns\.imageTag)$/,
  ],
  // kubeadm then replaces CoreDNS's objects, which are compared by themselves.
  [/^kubeadm-config dns\.disabled$/, (_, { api }) => api.dnsResources !== undefined],
  [/^kubeadm-config .*[cC]ertSANs$|certificate name$/, isStandardName],
  // Before 2.30, Kubespray gives etcd the default name of the API's load balancer.
  [/^etcd\.certificate name$/, was(/^lb-apiserver\.kubernetes\.local$/)],
  [/certificate days$/, ({ from, to }) => Number(from) <= Number(to) + 1],

  // etcd: the settings of its first start, and its name, user and certificates, which are converted.
  [/^etcd(?:\.env)? --initial-(?:cluster|advertise)/],
  [/^etcd\.env (?:--(?:name|(?:peer-)?(?:trusted-ca|cert|key)-file)|Environment\.ETCDCTL_\w+)$/],
  [/^etcd\.env --proxy$/, was(/^off$/)],
  // Kubespray enables this API, which Kubernetes does not use and etcd 3.6 no longer has.
  [/^etcd\.env --enable-v2$/],
  [/^etcd\.env --quota-backend-bytes$/, isRaised],
  [/^etcd\.service (?:Type|User)$/, was(/^(?:notify|root)$/)],

  // CoreDNS and kube-proxy: the version, what the API server or kubeadm keeps, and probes and preferences.
  [/^(?:coredns|kube-proxy) image$/, ({ from, to }) => repositoryOf(from) === repositoryOf(to)],
  [
    /^(?:coredns|kube-proxy|kube-dns) (?:replicas|serviceAccount|clusterIPs|ipFamilies|Corefile-backup|\w+\.rollingUpdate\.maxSurge)$/,
  ],
  [/^(?:coredns|kube-proxy) metadata\.annotations\.(?:kubectl\.|konverge|createdby$|checksum\/)/],
  [/^coredns \w+Probe\./],
  [/^coredns affinity\.\w+\.preferred.*[./](?:weight|topologyKey|(?:k8s-app|control-plane)\.(?:operator|values))$/],
  [/^coredns securityContext\.seccompProfile\.type$/, was(/^RuntimeDefault$/)],
  [/^coredns (?:ports\.|tolerations\.|forward$|volumes\..*\.readOnly$)/, isAdded],
  [/^coredns forward$/, was(/^\/etc\/resolv\.conf$/)],
  [/^coredns securityContext\.capabilities\.drop$/, was(/^all$/)],
  [/^coredns volumes\..*\.items\./, ({ key }) => /\.Corefile(?:-backup)?\.path$/.test(key)],

  // The defaults of the distributions and of the tools.
  [/^chrony (?:keyfile|driftfile|ntsdumpdir|logdir|maxupdateskew|leapsec\w+)$/],
  [/^chrony (?:confdir|sourcedir|makestep)$/, was(/^(?:\/etc\/chrony\/(?:conf|sources)\.d|\/run\/chrony-dhcp|1 3)$/)],
  [/^chrony (?:server|pool)\./, was(/^(?:iburst|maxsources|\d+)$/)],
  [
    /^(?:crictl|nerdctl) /,
    was(/^(?:false|0|overlayfs|\/etc\/cni\/net\.d|(?:unix:\/\/)?(?:\/var)?\/run\/containerd\/containerd\.sock|)$/),
  ],
  [/^crictl timeout$/, isRaised],
  [/^repository /, was(kubernetesRepository)],
];

export function isHarmless(difference: Difference, subject: Subject): boolean {
  const field = `${difference.replacement.id} ${difference.key}`;
  return rules.some(([pattern, test]) => pattern.test(field) && (test?.(difference, subject) ?? true));
}
