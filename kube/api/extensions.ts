// Reads the servers on which the API server depends: admission webhooks that fail closed, and aggregated APIs.

import { z } from 'zod';
import type { Diagnostic, HostHandle, Probe } from '../../lib/index.ts';
import { abbreviateNames, groupBy } from '../../lib/internal.ts';
import { apiObjectsProbe } from './api-get.ts';
import type { ApiServer } from './kubectl.ts';

/** A Service behind webhooks with `failurePolicy: Fail`. */
export interface WebhookService {
  /** As `NAMESPACE/NAME`. */
  readonly service: string;
  /** For example `webhook inject.example.com of MutatingWebhookConfiguration injector`. */
  readonly description: string;
  readonly exists: boolean;
  /** The pod of each ready endpoint as `NAMESPACE/NAME`, or '' for an endpoint that is not a pod. */
  readonly endpoints: readonly string[];
}

const reference = z.object({ namespace: z.string().default(''), name: z.string().default('') });
const toKey = ({ namespace, name }: z.output<typeof reference>): string => `${namespace}/${name}`;

const webhookSchema = z.object({
  name: z.string(),
  failurePolicy: z.string(),
  rules: z.array(z.unknown()).default([]),
  clientConfig: z.object({ service: reference.optional() }),
});
const configurationList = z.object({
  kind: z.string(),
  items: z.array(z.object({ metadata: reference, webhooks: z.array(webhookSchema).default([]) })),
});

const configurationPaths = ['mutating', 'validating'].map(
  (type) => `/apis/admissionregistration.k8s.io/v1/${type}webhookconfigurations`,
);

function parseWebhooks(page: unknown) {
  const { kind, items } = configurationList.parse(page);
  return items.flatMap(({ metadata, webhooks }) =>
    webhooks.flatMap(({ name, failurePolicy, rules, clientConfig: { service } }) =>
      failurePolicy !== 'Fail' || rules.length === 0 || service === undefined
        ? []
        : [{ service, description: `${name} of ${kind.replace(/List$/, '')} ${metadata.name}` }],
    ),
  );
}

const serviceLabel = 'kubernetes.io/service-name';
const endpointSchema = z.object({
  conditions: z.object({ ready: z.boolean().optional() }).optional(),
  targetRef: reference.optional(),
});
const sliceSchema = z.object({
  metadata: z.object({ namespace: z.string(), labels: z.object({ [serviceLabel]: z.string() }) }),
  endpoints: z.array(endpointSchema).nullish(),
});
const backendSchema = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('Service'), metadata: reference, spec: z.object({ type: z.string() }) }),
  z.object({ kind: z.literal('EndpointSliceList'), items: z.array(sliceSchema) }),
]);

const backendPaths = ({ namespace, name }: z.output<typeof reference>): readonly string[] => [
  `/api/v1/namespaces/${namespace}/services/${name}`,
  `/apis/discovery.k8s.io/v1/namespaces/${namespace}/endpointslices?labelSelector=${encodeURIComponent(`${serviceLabel}=${name}`)}`,
];

function parseBackends(objects: readonly unknown[]) {
  const backends = objects.map((object) => backendSchema.parse(object));
  const slices = backends.flatMap((backend) => (backend.kind === 'Service' ? [] : backend.items));
  return {
    types: new Map(backends.flatMap((one) => (one.kind === 'Service' ? [[toKey(one.metadata), one.spec.type]] : []))),
    slices: groupBy(slices, ({ metadata }) => `${metadata.namespace}/${metadata.labels[serviceLabel]}`),
  };
}

/** Webhooks with a URL or an ExternalName are left out, because the API does not know their endpoints. */
export async function readWebhookServices(
  read: HostHandle['read'],
  api: ApiServer,
): Promise<readonly WebhookService[]> {
  const webhooks = await read(
    apiObjectsProbe('webhooks', api, configurationPaths, (pages) => pages.flatMap(parseWebhooks)),
  );
  if (webhooks.length === 0) return [];
  const paths = [...new Set(webhooks.flatMap(({ service }) => backendPaths(service)))];
  const { types, slices } = await read(apiObjectsProbe('webhook-backends', api, paths, parseBackends));
  return [...groupBy(webhooks, ({ service }) => toKey(service))]
    .filter(([service]) => types.get(service) !== 'ExternalName')
    .map(([service, users]) => ({
      service,
      description: `webhook ${abbreviateNames(users.map(({ description }) => description))}`,
      exists: types.has(service),
      endpoints: (slices.get(service) ?? [])
        .flatMap(({ endpoints }) => endpoints ?? [])
        .filter(({ conditions }) => conditions?.ready !== false)
        .map(({ targetRef }) => (targetRef === undefined ? '' : toKey(targetRef))),
    }));
}

/** Reports the webhooks that reject every request which they match. */
export const findBrokenWebhooks = (services: readonly WebhookService[]): readonly Diagnostic[] =>
  services
    .filter(({ exists, endpoints }) => !exists || endpoints.length === 0)
    .map(({ service, description, exists }) => ({
      message: `${description} fails closed, and its Service ${service} ${exists ? 'has no ready endpoint' : 'does not exist'}`,
      fix: 'repair the webhook, or delete its configuration if it is left over',
    }));

const conditionSchema = z.object({ type: z.string(), status: z.string(), message: z.string().default('') });
const apiServiceList = z.object({
  items: z.array(
    z.object({ metadata: reference, status: z.object({ conditions: z.array(conditionSchema).default([]) }) }),
  ),
});

/** Reports the APIServices that are not available. They break discovery, and so the deletion of namespaces. */
export const unavailableApisProbe = (api: ApiServer): Probe<readonly Diagnostic[]> =>
  apiObjectsProbe('api-services', api, ['/apis/apiregistration.k8s.io/v1/apiservices'], (pages) =>
    pages
      .flatMap((page) => apiServiceList.parse(page).items)
      .flatMap(({ metadata: { name }, status: { conditions } }) =>
        conditions
          .filter(({ type, status }) => type === 'Available' && status === 'False')
          .map(({ message }) => ({
            message: `APIService ${name} is unavailable: ${message}`,
            fix: `repair its server, or run \`kubectl delete apiservice ${name}\` if it is left over`,
          })),
      ),
  );
