interface Changes {
  readonly annotations?: object;
  readonly spec?: object;
  /** Merged into the security context of the pod. */
  readonly pod?: object;
  readonly container?: object;
  /** Merged into the security context of the container. */
  readonly context?: object;
}

/** Returns a pod that meets the level restricted, apart from the changes. */
export function samplePod(name: string, { annotations, spec, pod, container, context }: Changes = {}) {
  const securityContext = { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] }, ...context };
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name, annotations },
    spec: {
      securityContext: { runAsNonRoot: true, seccompProfile: { type: 'RuntimeDefault' }, ...pod },
      containers: [{ name: 'main', image: 'example.test/app', securityContext, ...container }],
      ...spec,
    },
  };
}

export const privileged = { context: { privileged: true, allowPrivilegeEscalation: undefined } };

const volume = (source: object): Changes => ({ spec: { volumes: [{ name: 'data', ...source }] } });
const adds = (name: string): Changes => ({ context: { capabilities: { drop: ['ALL'], add: [name] } } });
const sysctl = (name: string): Changes => ({ pod: { sysctls: [{ name, value: '1' }] } });
const appArmor = (value: string): Changes => ({
  annotations: { 'container.apparmor.security.beta.kubernetes.io/main': value },
});
const windows = { pod: { seccompProfile: undefined }, container: { securityContext: undefined } };

/** A pod for each side of each rule of the Pod Security Standards. */
export const samplePods = Object.entries<Changes>({
  restricted: {},
  plain: { spec: { securityContext: undefined }, container: { securityContext: undefined } },
  privileged,
  'privileged-init': {
    spec: { initContainers: [{ name: 'init', image: 'example.test/app', securityContext: { privileged: true } }] },
  },
  'host-network': { spec: { hostNetwork: true } },
  'host-pid': { spec: { hostPID: true } },
  'host-ipc': { spec: { hostIPC: true } },
  'host-path': volume({ hostPath: { path: '/data' } }),
  nfs: volume({ nfs: { server: 'example.test', path: '/data' } }),
  claim: volume({ persistentVolumeClaim: { claimName: 'data' } }),
  'default-volume': volume({}),
  port: { container: { ports: [{ containerPort: 80 }] } },
  'host-port': { container: { ports: [{ containerPort: 80, hostPort: 80 }] } },
  'net-admin': adds('NET_ADMIN'),
  chown: adds('CHOWN'),
  bind: adds('NET_BIND_SERVICE'),
  'no-drop': { context: { capabilities: { drop: ['KILL'] } } },
  escalation: { context: { allowPrivilegeEscalation: true } },
  probe: { container: { readinessProbe: { httpGet: { port: 80 } } } },
  'probe-host': { container: { livenessProbe: { tcpSocket: { port: 80, host: 'example.test' } } } },
  'hook-host': { container: { lifecycle: { preStop: { httpGet: { port: 80, host: 'example.test' } } } } },
  'apparmor-unconfined': appArmor('unconfined'),
  'apparmor-local': appArmor('localhost/app'),
  'apparmor-field': { pod: { appArmorProfile: { type: 'Unconfined' } } },
  'selinux-type': { context: { seLinuxOptions: { type: 'spc_t' } } },
  'selinux-engine': { pod: { seLinuxOptions: { type: 'container_engine_t' } } },
  'selinux-user': { pod: { seLinuxOptions: { user: 'system_u' } } },
  'selinux-level': { pod: { seLinuxOptions: { level: 's0:c1' } } },
  'seccomp-unconfined': { context: { seccompProfile: { type: 'Unconfined' } } },
  'seccomp-none': { pod: { seccompProfile: undefined } },
  'seccomp-container': { pod: { seccompProfile: undefined }, context: { seccompProfile: { type: 'RuntimeDefault' } } },
  'proc-mount': { spec: { hostUsers: false }, context: { procMount: 'Unmasked' } },
  'sysctl-unsafe': sysctl('net.core.somaxconn'),
  'sysctl-safe': sysctl('net.ipv4.tcp_syncookies'),
  'sysctl-since-29': sysctl('net.ipv4.tcp_fin_timeout'),
  'sysctl-since-32': sysctl('net.ipv4.tcp_rmem'),
  'sysctl-since-37': sysctl('net.ipv4.tcp_notsent_lowat'),
  'root-pod': { pod: { runAsNonRoot: false }, context: { runAsNonRoot: true } },
  'root-container': { context: { runAsNonRoot: false } },
  'non-root-container': { pod: { runAsNonRoot: undefined }, context: { runAsNonRoot: true } },
  'user-zero': { pod: { runAsUser: 0 } },
  'user-namespace': { spec: { hostUsers: false }, pod: { runAsUser: 0, runAsNonRoot: undefined } },
  windows: { ...windows, spec: { os: { name: 'windows' } } },
}).map(([name, changes]) => samplePod(name, changes));
