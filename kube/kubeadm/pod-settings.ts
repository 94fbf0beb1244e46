// The resources and environment of the pods that kubeadm deploys.

import { z } from 'zod';
import { fields } from '../../lib/index.ts';
import { hasUrlSecret, maskedIfFromEnv } from '../../lib/internal.ts';
import { isSameQuantity, parseQuantity, quantityPattern } from '../quantity.ts';

/** The components that run as static pods, by their names in the vars. */
export const podComponents = ['apiServer', 'controllerManager', 'scheduler', 'etcd'] as const;

export type PodComponent = (typeof podComponents)[number];

const amounts = z
  .record(
    fields.pattern(/^(?:cpu|memory|ephemeral-storage|hugepages-\w+)$/, 'is not a resource of a container', 'memory'),
    z.union([fields.pattern(quantityPattern, 'is not a quantity', '512Mi'), z.number().min(0)]).nullable(),
  )
  .optional();

const resourcesSchema = z.strictObject({
  requests: amounts.describe("amounts by resource, such as { memory: 1Gi }; null removes kubeadm's"),
  limits: amounts.describe("limits by resource; null removes kubeadm's"),
});

/** The resources of a container, or changes to them. */
export type Resources = z.output<typeof resourcesSchema>;

const sections = ['requests', 'limits'] as const;

/** The resources that kubeadm gives each container. */
export const kubeadmResources: Readonly<Record<PodComponent | 'coredns', Resources>> = {
  apiServer: { requests: { cpu: '250m' } },
  controllerManager: { requests: { cpu: '200m' } },
  scheduler: { requests: { cpu: '100m' } },
  etcd: { requests: { cpu: '100m', memory: '100Mi' } },
  coredns: { requests: { cpu: '100m', memory: '70Mi' }, limits: { memory: '170Mi' } },
};

/** Returns the resources with the changes applied. */
export function mergeResources(base: Resources, changes: Resources = {}): Resources {
  const merge = (section: keyof Resources) =>
    Object.fromEntries(Object.entries({ ...base[section], ...changes[section] }).filter(([, value]) => value !== null));
  return { requests: merge('requests'), limits: merge('limits') };
}

/** Returns the changes that turn `base` into `target`, or undefined if there are none. */
export function diffResources(base: Resources, target: Resources): Resources | undefined {
  const changes = sections.flatMap((section) => {
    const changed = Object.keys({ ...base[section], ...target[section] })
      .filter((name) => !isSameQuantity(base[section]?.[name], target[section]?.[name]))
      .map((name) => [name, target[section]?.[name] ?? null] as const);
    return changed.length === 0 ? [] : [[section, Object.fromEntries(changed)] as const];
  });
  return changes.length === 0 ? undefined : Object.fromEntries(changes);
}

/** Reads the field `resources` of a container. Returns undefined if the vars cannot express it. */
export const parseResources = (field: unknown = {}): Resources | undefined => resourcesSchema.safeParse(field).data;

/** Returns the schema of the changes to a container's resources. Kubernetes rejects a request above its limit. */
export const resourceChanges = (container: keyof typeof kubeadmResources) =>
  resourcesSchema.superRefine((changes, context) => {
    const { requests = {}, limits = {} } = mergeResources(kubeadmResources[container], changes);
    for (const [name, request] of Object.entries(requests)) {
      const limit = limits[name];
      if ((parseQuantity(request) ?? 0) <= (parseQuantity(limit) ?? Number.POSITIVE_INFINITY)) continue;
      context.addIssue({
        code: 'custom',
        message: `the ${name} request ${request} is above the limit ${limit}`,
        params: {
          fix: `lower requests.${name} or raise limits.${name}; kubeadm's value applies to one that is not set`,
        },
      });
    }
  });

const environmentName = fields.pattern(/^[A-Za-z_][\w.-]*$/, 'is not the name of a variable', 'GOMEMLIMIT');

/** Kubernetes replaces `$(NAME)` with an earlier variable, so such a password is not the password itself. */
const environmentValue = z.string().refine((value) => !hasUrlSecret(value) || /:\$\([\w.-]+\)@/.test(value), {
  error: 'has a password or token, which whoever may read the pod could see',
  params: {
    fix: 'pass it in componentFiles; to accept that, set it in an earlier variable and write USER:$(NAME)@HOST',
  },
});

export const podEnvironment = z.record(environmentName, maskedIfFromEnv(environmentValue));

const podSchema = (component: PodComponent) =>
  z
    .strictObject({
      resources: resourceChanges(component).optional().describe("requests and limits, merged over kubeadm's"),
      env: podEnvironment.optional().describe('environment variables; whoever may read the pod sees them'),
    })
    .optional();

/** The var `kubeadm.pods`. */
export const staticPodSettings = z.strictObject({
  apiServer: podSchema('apiServer'),
  controllerManager: podSchema('controllerManager'),
  scheduler: podSchema('scheduler'),
  etcd: podSchema('etcd'),
});

export const corednsResources = resourceChanges('coredns')
  .optional()
  .describe("requests and limits of CoreDNS, merged over kubeadm's");

export const corednsOnePerNode = z
  .boolean()
  .optional()
  .describe('never schedule two CoreDNS pods on one node; kubeadm only prefers different nodes');

/** The anti-affinity that `corednsOnePerNode` requires. */
export const onePerNodeTerms = [
  { labelSelector: { matchLabels: { 'k8s-app': 'kube-dns' } }, topologyKey: 'kubernetes.io/hostname' },
] as const;

/** Returns the field `affinity` of a strategic patch that sets those terms, or removes them. */
export const onePerNodeAffinity = (isRequired: boolean): object => ({
  podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: isRequired ? onePerNodeTerms : null },
});
