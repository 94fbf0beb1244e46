import { z } from 'zod';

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
