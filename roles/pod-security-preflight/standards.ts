// kubernetes.io, "Pod Security Standards", from version 1.25 on. The API server can evaluate existing pods only when a
// namespace label becomes stricter, and then names one pod for each kind of violation, so the rules are evaluated here.

import { z } from 'zod';

export const levels = ['privileged', 'baseline', 'restricted'] as const;

export interface Policy {
  readonly level: (typeof levels)[number];
  /** The version of the standard: 34 for v1.34. */
  readonly minor: number;
}

type Spec = Pod['spec'];
type SecurityContext = Spec['securityContext'];
type Rules = Readonly<Record<string, (pod: Pod, minor: number) => boolean>>;

const containersOf = ({ spec }: Pod): Spec['containers'] => [...spec.initContainers, ...spec.containers];

const anyContainer = (pod: Pod, test: (context: SecurityContext) => boolean): boolean =>
  containersOf(pod).some(({ securityContext }) => test(securityContext));

/** Tests the security context of the pod and of each container. */
const anyContext = (pod: Pod, test: (context: SecurityContext) => boolean): boolean =>
  test(pod.spec.securityContext) || anyContainer(pod, test);

const isUnconfined = (profile: SecurityContext['seccompProfile']): boolean =>
  profile !== undefined && profile.type !== 'RuntimeDefault' && profile.type !== 'Localhost';

const isWindows = ({ spec }: Pod): boolean => spec.os?.name === 'windows';

/** Since 1.35, root in a user namespace does not count as root. */
const hasUserNamespace = ({ spec }: Pod, minor: number): boolean => minor >= 35 && spec.hostUsers === false;

const unmasksProc = (pod: Pod): boolean => anyContainer(pod, ({ procMount = 'Default' }) => procMount !== 'Default');

const defaultCapabilities = `AUDIT_WRITE CHOWN DAC_OVERRIDE FOWNER FSETID KILL MKNOD NET_BIND_SERVICE SETFCAP SETGID
  SETPCAP SETUID SYS_CHROOT`.split(/\s+/);

/** The allowed values, by the first version that allows them. */
type Allowed = Readonly<Record<number, readonly string[]>>;

const ipv4 = (names: string): readonly string[] => names.split(' ').map((name) => `net.ipv4.${name}`);

const sysctls: Allowed = {
  0: [
    'kernel.shm_rmid_forced',
    ...ipv4('ip_local_port_range ip_unprivileged_port_start ping_group_range tcp_syncookies'),
  ],
  27: ipv4('ip_local_reserved_ports'),
  29: ipv4('tcp_fin_timeout tcp_keepalive_intvl tcp_keepalive_probes tcp_keepalive_time'),
  32: ipv4('tcp_rmem tcp_wmem'),
  37: ipv4('tcp_notsent_lowat tcp_slow_start_after_idle'),
};

const seLinuxTypes: Allowed = {
  0: ['', 'container_t', 'container_init_t', 'container_kvm_t'],
  31: ['container_engine_t'],
};

const isAllowed = (allowed: Allowed, value: string, minor: number): boolean =>
  Object.entries(allowed).some(([since, values]) => Number(since) <= minor && values.includes(value));

const volumeTypes = 'configMap csi downwardAPI emptyDir ephemeral image persistentVolumeClaim projected secret';

const baseline: Rules = {
  privileged: (pod) => anyContainer(pod, ({ privileged }) => privileged === true),
  'host namespaces': ({ spec }) => [spec.hostNetwork, spec.hostPID, spec.hostIPC].includes(true),
  'hostPath volumes': ({ spec }) => spec.volumes.some((volume) => 'hostPath' in volume),
  hostPort: (pod) => containersOf(pod).some(({ ports }) => ports.some(({ hostPort }) => hostPort !== 0)),
  hostProcess: (pod) => anyContext(pod, ({ windowsOptions }) => windowsOptions?.hostProcess === true),
  'non-default capabilities': (pod) =>
    anyContainer(pod, ({ capabilities }) => capabilities.add.some((name) => !defaultCapabilities.includes(name))),
  'probe or lifecycle host': (pod, minor) =>
    minor >= 34 &&
    containersOf(pod)
      .flatMap((c) => [c.livenessProbe, c.readinessProbe, c.startupProbe, c.lifecycle?.postStart, c.lifecycle?.preStop])
      .some((handler) => Boolean(handler?.httpGet?.host) || Boolean(handler?.tcpSocket?.host)),
  'AppArmor profile': (pod) =>
    anyContext(pod, ({ appArmorProfile }) => isUnconfined(appArmorProfile)) ||
    Object.entries(pod.annotations).some(
      ([key, value]) =>
        key.startsWith('container.apparmor.security.beta.kubernetes.io/') &&
        !/^(?:runtime\/default$|localhost\/|$)/.test(value),
    ),
  seLinuxOptions: (pod, minor) =>
    anyContext(
      pod,
      ({ seLinuxOptions: { type = '', user = '', role = '' } }) =>
        user !== '' || role !== '' || !isAllowed(seLinuxTypes, type, minor),
    ),
  seccompProfile: (pod) => anyContext(pod, ({ seccompProfile }) => isUnconfined(seccompProfile)),
  procMount: (pod, minor) => !hasUserNamespace(pod, minor) && unmasksProc(pod),
  sysctls: ({ spec }, minor) => spec.securityContext.sysctls.some(({ name }) => !isAllowed(sysctls, name, minor)),
};

const restricted: Rules = {
  ...baseline,
  procMount: unmasksProc,
  'restricted volume types': ({ spec }) =>
    spec.volumes.some((volume) => !['hostPath', ...volumeTypes.split(' ')].some((type) => type in volume)),
  'allowPrivilegeEscalation is not false': (pod) =>
    !isWindows(pod) && anyContainer(pod, ({ allowPrivilegeEscalation }) => allowPrivilegeEscalation !== false),
  'unrestricted capabilities': (pod) =>
    !isWindows(pod) &&
    anyContainer(
      pod,
      ({ capabilities: { add, drop } }) => !drop.includes('ALL') || add.some((name) => name !== 'NET_BIND_SERVICE'),
    ),
  'runAsNonRoot is not true': (pod, minor) => {
    const inherited = pod.spec.securityContext.runAsNonRoot;
    if (hasUserNamespace(pod, minor)) return false;
    return inherited === false || anyContainer(pod, ({ runAsNonRoot = inherited }) => runAsNonRoot !== true);
  },
  'runAsUser is 0': (pod, minor) =>
    !hasUserNamespace(pod, minor) && anyContext(pod, ({ runAsUser }) => runAsUser === 0),
  'no seccompProfile': (pod) =>
    !isWindows(pod) &&
    pod.spec.securityContext.seccompProfile === undefined &&
    anyContainer(pod, ({ seccompProfile }) => seccompProfile === undefined),
};

/** Returns the rules of the policy that the pod breaks. */
export const findViolations = (pod: Pod, { level, minor }: Policy): readonly string[] =>
  Object.entries<Rules[string]>({ privileged: {}, baseline, restricted }[level]).flatMap(([name, isBroken]) =>
    isBroken(pod, minor) ? [name] : [],
  );

/** Creates the schema of the fields that the Pod Security Standards restrict. */
export function createPodSchema() {
  const text = z.string().optional();
  const flag = z.boolean().optional();
  const list = <T extends z.ZodType>(item: T) => z.array(item).default([]);
  const profile = z.object({ type: text }).optional();
  const securityContext = z
    .object({
      allowPrivilegeEscalation: flag,
      appArmorProfile: profile,
      capabilities: z.object({ add: list(z.string()), drop: list(z.string()) }).prefault({}),
      privileged: flag,
      procMount: text,
      runAsNonRoot: flag,
      runAsUser: z.number().optional(),
      seLinuxOptions: z.object({ type: text, user: text, role: text }).prefault({}),
      seccompProfile: profile,
      sysctls: list(z.object({ name: z.string() })),
      windowsOptions: z.object({ hostProcess: flag }).optional(),
    })
    .prefault({});
  const target = z.object({ host: text }).optional();
  const handler = z.object({ httpGet: target, tcpSocket: target }).optional();
  const containers = list(
    z.object({
      securityContext,
      ports: list(z.object({ hostPort: z.number().default(0) })),
      livenessProbe: handler,
      readinessProbe: handler,
      startupProbe: handler,
      lifecycle: z.object({ postStart: handler, preStop: handler }).optional(),
    }),
  );
  return z.object({
    namespace: z.string(),
    name: z.string(),
    annotations: z.record(z.string(), z.string()).default({}),
    spec: z.object({
      containers,
      initContainers: containers,
      hostIPC: flag,
      hostNetwork: flag,
      hostPID: flag,
      hostUsers: flag,
      os: z.object({ name: text }).optional(),
      runtimeClassName: text,
      securityContext,
      volumes: list(z.record(z.string(), z.unknown())),
    }),
  });
}

/** Without its ephemeral containers, which the pod that replaces it does not have. */
export type Pod = z.output<ReturnType<typeof createPodSchema>>;
