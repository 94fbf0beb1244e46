// The differences that need no `--accept`. docs/operations/adopt.md summarizes this list.
// Adoption drops a matching setting without asking, so each rule says why nothing is lost.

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

const additionRules: readonly Rule[] = [
  // A setting that konverge adds replaces nothing that the operator chose.
  [/^(?:containerd\S*|kubelet\.service|etcd\.\w+|kubeadm-config|certificate|chrony|crictl|nerdctl) /, isAdded],
];

const unitRules: readonly Rule[] = [
  // These only describe the unit, or time its restarts and its report of readiness.
  [/\.service (?:Description|Documentation|RestartSec|StartLimit\w+|NotifyAccess)$/],
  // konverge's units also start at boot and after the network. A dependency on any other unit is the operator's.
  [
    /\.service (?:After|Wants|WantedBy)$/,
    was(/^(?:(?:network[\w-]*|local-fs|multi-user)\.target|(?:dbus|containerd)\.service)$/),
  ],
  // konverge's units also restart after a failure.
  [/\.service Restart$/, was(/^(?:always|on-failure)$/)],
  // A higher limit allows all that the lower one did.
  [/\.service Limit(?:NOFILE|NPROC|MEMLOCK)$/, isRaised],
  // konverge avoids infinity, which slows some software down, and 1048576 is the kernel's usual maximum.
  [/^containerd\.service LimitNOFILE$/, ({ from, to }) => from === 'infinity' && Number(to) >= 2 ** 20],
  // The same program without flags, in another directory.
  [/^containerd\.service ExecStart$/, was(/^\S*\/containerd$/)],
  // The role sysctl loads overlay, and the kubelet creates its own cgroups.
  [/\.service ExecStartPre$/, was(/^-?\S*modprobe overlay$|^\/bin\/mkdir -p \/sys\/fs\/cgroup\/\S+$/)],
  // The variables in these files are compared by themselves.
  [
    /\.service EnvironmentFile$/,
    was(
      /^-?\/(?:etc\/(?:default\/kubelet|sysconfig\/kubelet|kubernetes\/kubelet\.env|etcd\.env)|var\/lib\/kubelet\/kubeadm-flags\.env)$/,
    ),
  ],
  // systemd's default PATH has the same directories.
  [/^kubelet\.service Environment\.PATH$/, was(/^(?:(?:\/usr(?:\/local)?)?\/s?bin:?)+$/)],
];

const containerdRules: readonly Rule[] = [
  // konverge sets the file's format, the standard directory of registries and the cgroup driver.
  [
    /^containerd (?:version|registry\.config_path|.*\.runc\.options\.SystemdCgroup)$/,
    was(/^(?:\d|true|false|)$|\/etc\/containerd\/certs\.d/),
  ],
  // The same runtime in another directory.
  [/^containerd .*\.runc\.options\.BinaryName$/, was(/(?:^|\/)runc$/)],
  // containerd lists its own file as an import, and Kubespray's spec is compared by itself.
  [/^containerd (?:imports|.*\.base_runtime_spec)$/, was(/^\/etc\/containerd\/(?:config\.toml|cri-base\.json)$/)],
  // Any version of the pause image does the same. Another repository may be the only one that the node reaches.
  [
    /^containerd (?:sandbox_image|pinned_images\.sandbox)$/,
    ({ from = '', to }) => /^(?:registry\.k8s|k8s\.gcr)\.io\//.test(from) || repositoryOf(from) === repositoryOf(to),
  ],
  // containerd sets both for each container.
  [/^containerd\.spec (?:ociVersion|linux\.cgroupsPath)$/],
  // Containers inherit containerd.openFiles instead, which is no lower.
  [
    /^containerd\.spec process\.rlimits\.(?:hard|soft)$/,
    ({ from }, { vars }) => Number(from) <= vars.containerd.openFiles,
  ],
  // A new entry replaces nothing. Capabilities are the exception, because another one trusts a mirror with more.
  [/^hosts\.toml (?!.*capabilities$)/, isAdded],
  // Kubespray writes this name of Docker Hub, which containerd uses by default.
  [/^hosts\.toml server$/, was(/^https:\/\/docker\.io$/)],
  // The host is new, or the operator did not restrict it.
  [/^hosts\.toml .*capabilities$/, ({ key, replacement: { before } }) => listValues(before, key).length === 0],
];

const kubeletRules: readonly Rule[] = [
  // Zero means the same as unset.
  [/^kubelet /, ({ from, to }) => [from, to].every((value) => /^(?:0s?)?$/.test(value ?? ''))],
  // These follow from the inventory, kubeadm's layout and containerd's pause image.
  [/^kubelet --(?:(?:bootstrap-)?kubeconfig|config|pod-infra-container-image|hostname-override|node-ip)$/],
  // kubeadm or konverge writes these on every node.
  [
    /^kubelet (?:--container-runtime-endpoint|containerRuntimeEndpoint|cgroupDriver|healthz\w+|rotateCertificates|resolvConf)$/,
    isAdded,
  ],
  // konverge sets this one itself, and the old value agrees with the vars.
  [/^kubelet /, isReservedValue],
];

const controlPlaneRules: readonly Rule[] = [
  // kubeadm derives these from the flags, which are compared by themselves. The annotations are its own or konverge's.
  [
    /^(?:kube-\S+|etcd) (?:\w+Probe\.httpGet\.(?:host|port|path|scheme)|ports\..*|metadata\.annotations\.(?:kubeadm|konverge).*)$/,
  ],
  // The type only decides what happens if the path is missing.
  [/^(?:kube-\S+|etcd) volumes\..*\.hostPath\.type$/],
  // The pod gets more time to start.
  [/^(?:kube-\S+|etcd) startupProbe\.failureThreshold$/, isRaised],
  // The files that the volume held are mounted from their new place.
  [/^kube-\S+ volumes\./, holdsMovedFiles],
  // kubeadm mounts each of these trust stores that exists on the host.
  [/^kube-\S+ volumes\.\/(?:etc|usr).*\/(?:ca-certificates|pki|ca-trust|certs)\./, isAdded],
  // The file moves to konverge's directory with its content.
  [/^kube-\S+ --/, ({ to }) => to?.startsWith(`${componentFilesRoot}/`) === true || to === encryptionFile],
  // The vars ask for this new flag.
  [
    /^kube-apiserver --/,
    ({ key, from }, { settings }) => from === undefined && key.slice(2) in settings.apiServer.extraArgs,
  ],
  // The default also listens on all addresses.
  [/^kube-apiserver --bind-address$/, was(/^(?:::|0\.0\.0\.0)$/)],
  // Adoption derives these from the etcd hosts, and issues the client certificate.
  [/^kube-apiserver --etcd-(?:servers|cafile|certfile|keyfile)$/, (_, { vars }) => vars.cluster.etcd === 'external'],
  // kubeadm derives these from the subnets.
  [
    /^kube-controller-manager --(?:allocate-node-cidrs|cluster-cidr|service-cluster-ip-range|node-cidr-mask-size)$/,
    isAdded,
  ],
  // The same size, under the flag's name for one IP family.
  [
    /^kube-controller-manager --node-cidr-mask-size-ipv4$/,
    ({ from = '', replacement }) => listValues(replacement.after, '--node-cidr-mask-size').includes(from),
  ],
  // Adoption sets these from the vars and the version of kubeadm.
  [
    /^kubeadm-config (?:apiVersion|controlPlaneEndpoint|apiServer\.timeoutForControlPlane|etcd\.external\..*|dns\.imageTag)$/,
  ],
  // kubeadm then replaces CoreDNS's objects, which are compared by themselves.
  [/^kubeadm-config dns\.disabled$/, (_, { api }) => api.dnsResources !== undefined],
  // No client uses this name to reach this host, or the new certificate has it too.
  [/^kubeadm-config .*[cC]ertSANs$|certificate name$/, isStandardName],
  // Before 2.30, Kubespray gives etcd the default name of the API's load balancer.
  [/^etcd\.certificate name$/, was(/^lb-apiserver\.kubernetes\.local$/)],
  // New certificates last as long. The extra day allows for rounding.
  [/certificate days$/, ({ from, to }) => Number(from) <= Number(to) + 1],
];

const etcdRules: readonly Rule[] = [
  // etcd reads these only at its first start.
  [/^etcd(?:\.env)? --initial-(?:cluster|advertise)/],
  // Adoption converts the member's name and certificates. Only etcdctl reads its variables.
  [/^etcd\.env (?:--(?:name|(?:peer-)?(?:trusted-ca|cert|key)-file)|Environment\.ETCDCTL_\w+)$/],
  // This is the default.
  [/^etcd\.env --proxy$/, was(/^off$/)],
  // Kubespray enables this API, which Kubernetes does not use and etcd 3.6 no longer has.
  [/^etcd\.env --enable-v2$/],
  // A higher quota holds the same data.
  [/^etcd\.env --quota-backend-bytes$/, isRaised],
  // konverge's unit sets its own type and user, and adoption changes the owner of the data.
  [/^etcd\.service (?:Type|User)$/, was(/^(?:notify|root)$/)],
];

const addonRules: readonly Rule[] = [
  // kubeadm selects the version, from the same repository.
  [/^(?:coredns|kube-proxy) image$/, ({ from, to }) => repositoryOf(from) === repositoryOf(to)],
  // kubeadm keeps the replicas and its backup of the Corefile, and the API server fills in the others.
  [
    /^(?:coredns|kube-proxy|kube-dns) (?:replicas|serviceAccount|clusterIPs|ipFamilies|Corefile-backup|\w+\.rollingUpdate\.maxSurge)$/,
  ],
  // These are the records of the tools that applied the object.
  [/^(?:coredns|kube-proxy) metadata\.annotations\.(?:kubectl\.|konverge|createdby$|checksum\/)/],
  // kubeadm's probes check the same server.
  [/^coredns \w+Probe\./],
  // These are the usual preferences, which never keep a pod from being scheduled.
  [/^coredns affinity\.\w+\.preferred.*[./](?:weight|topologyKey|(?:k8s-app|control-plane)\.(?:operator|values))$/],
  // Kubespray sets this profile and kubeadm does not. Name resolution does not depend on it.
  [/^coredns securityContext\.seccompProfile\.type$/, was(/^RuntimeDefault$/)],
  // What kubeadm adds here replaces nothing.
  [/^coredns (?:ports\.|tolerations\.|forward$|volumes\..*\.readOnly$)/, isAdded],
  // kubeadm's Corefile forwards to the same file.
  [/^coredns forward$/, was(/^\/etc\/resolv\.conf$/)],
  // kubeadm writes ALL in upper case.
  [/^coredns securityContext\.capabilities\.drop$/, was(/^all$/)],
  // The volume still has the Corefile under its own name.
  [/^coredns volumes\..*\.items\./, ({ key }) => /\.Corefile(?:-backup)?\.path$/.test(key)],
];

const toolRules: readonly Rule[] = [
  // These are paths and tuning that the distribution's package sets.
  [/^chrony (?:keyfile|driftfile|ntsdumpdir|logdir|maxupdateskew|leapsec\w+)$/],
  // These are the defaults of the distribution's package. Adoption also reads the files in conf.d and sources.d.
  [/^chrony (?:confdir|sourcedir|makestep)$/, was(/^(?:\/etc\/chrony\/(?:conf|sources)\.d|\/run\/chrony-dhcp|1 3)$/)],
  // These options only affect how fast, and from how many servers, chrony synchronizes.
  [/^chrony (?:server|pool)\./, was(/^(?:iburst|maxsources|\d+)$/)],
  // These are the defaults of both tools, or the socket that konverge also uses.
  [
    /^(?:crictl|nerdctl) /,
    was(/^(?:false|0|overlayfs|\/etc\/cni\/net\.d|(?:unix:\/\/)?(?:\/var)?\/run\/containerd\/containerd\.sock|)$/),
  ],
  // A longer timeout fails no request that succeeded.
  [/^crictl timeout$/, isRaised],
  // konverge's repository of Kubernetes packages takes its place.
  [/^repository /, was(kubernetesRepository)],
];

const rules: readonly Rule[] = [
  ...additionRules,
  ...unitRules,
  ...containerdRules,
  ...kubeletRules,
  ...controlPlaneRules,
  ...etcdRules,
  ...addonRules,
  ...toolRules,
];

export function isHarmless(difference: Difference, subject: Subject): boolean {
  const field = `${difference.replacement.id} ${difference.key}`;
  return rules.some(([pattern, test]) => pattern.test(field) && (test?.(difference, subject) ?? true));
}
