import { randomBytes, randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { z } from 'zod';
import type { ApiServer } from '../../support/api-server.ts';
import { addressAt, padded } from './hosts.ts';
import { daemonPod, daemonSetNames, node, placeholders, singletons, type Template, templates } from './objects.ts';

/**
 * Fills an API server with a large cluster. The API creates one object of each kind, with its defaults and managedFields.
 * Its stored bytes are then copied in etcd, which is many times faster than a request for each object.
 */

type Values = Partial<Record<keyof typeof placeholders, string>>;

const appPodsPerNode = 28;
const replicas = 10;
const appsPerNamespace = 14;
const appsPerBudget = 4;

const base64 = (text: string): string => Buffer.from(text, 'latin1').toString('base64');

async function callEtcd({ etcdUrl }: ApiServer, method: string, body: object): Promise<unknown> {
  const response = await fetch(`${etcdUrl}/v3/kv/${method}`, { method: 'POST', body: JSON.stringify(body) });
  if (!response.ok) throw new Error(`etcd: ${method}: ${await response.text()}`);
  return response.json();
}

const createdSchema = z.object({ metadata: z.object({ uid: z.string(), namespace: z.string().optional() }) });

async function create(server: ApiServer, { collection, object, status }: Template) {
  const { metadata } = createdSchema.parse(await server.call('POST', `${collection}?fieldManager=controller`, object));
  const path = `${collection}/${object.metadata.name}`;
  if (status !== undefined) await server.call('PATCH', `${path}/status?fieldManager=kubelet`, { status });
  return metadata;
}

const replacePlaceholders = (text: string, values: Values): string =>
  Object.entries(values).reduce(
    (result, [name, value]) => result.replaceAll(placeholders[placeholderName.parse(name)], value),
    text,
  );

const placeholderName = z.enum(['namespace', 'app', 'node', 'pod', 'nodeAddress', 'podAddress', 'digest']);
const rangeSchema = z.object({ kvs: z.tuple([z.object({ value: z.string() })]) });

/** Stores `count` copies of the template. Only a namespace's template stays, because the other templates are in it. */
async function copy(server: ApiServer, template: Template, count: number, valuesOf: (i: number) => Values) {
  const { uid, namespace } = await create(server, template);
  const resource = template.collection.replace(/^.*\//, '').replace(/^nodes$/, 'minions');
  const key = ['/registry', resource, namespace, template.object.metadata.name].filter(Boolean).join('/');
  const [{ value }] = rangeSchema.parse(await callEtcd(server, 'range', { key: base64(key) })).kvs;
  const stored = Buffer.from(value, 'base64').toString('latin1');
  if (resource !== 'namespaces') await callEtcd(server, 'deleterange', { key: base64(key) });
  function put(i: number) {
    const values = { ...valuesOf(i), digest: randomBytes(32).toString('hex') };
    const bytes = replacePlaceholders(stored, values).replace(uid, randomUUID());
    return { requestPut: { key: base64(replacePlaceholders(key, values)), value: base64(bytes) } };
  }
  // A transaction may have 1.5 MB.
  const size = 64;
  for (let from = 0; from < count; from += size) {
    const success = Array.from({ length: Math.min(size, count - from) }, (_, i) => put(from + i));
    await callEtcd(server, 'txn', { success });
  }
}

/** Each worker gets two pods of DaemonSets and 28 of ReplicaSets, which have ten replicas. Returns the number of pods. */
export async function fillCluster(server: ApiServer, workers: number): Promise<number> {
  const appPods = workers * appPodsPerNode;
  const apps = Math.ceil(appPods / replicas);
  const ofApp = (i: number): Values => ({ app: padded(i, 4), namespace: padded(Math.floor(i / appsPerNamespace), 4) });
  const onNode = (i: number): Values => ({
    node: padded(i % workers, 5),
    nodeAddress: addressAt(i % workers),
    pod: padded(i, 5),
  });
  const inPodNetwork = (i: number): Values => ({ podAddress: addressAt(10_000 + i) });

  for (const template of singletons) await create(server, template);
  await copy(server, node(), workers, (i) => ({ ...onNode(i), ...inPodNetwork(i) }));
  await copy(server, templates.namespace, Math.ceil(apps / appsPerNamespace), (i) => ({ namespace: padded(i, 4) }));
  await copy(server, templates.replicaSet, apps, ofApp);
  await copy(server, templates.budget, Math.floor(apps / appsPerBudget), (i) => ofApp(i * appsPerBudget));
  for (const name of daemonSetNames) await copy(server, daemonPod(name), workers, onNode);
  await copy(server, templates.appPod, appPods, (i) => ({
    ...onNode(i),
    ...ofApp(Math.floor(i / replicas)),
    ...inPodNetwork(workers + 2 + i),
  }));
  await copy(server, templates.dnsPod, 2, (i) => ({ ...onNode(i), ...inPodNetwork(workers + i) }));

  // The API server's cache is complete when it has the last pod.
  const last = `/api/v1/namespaces/kube-system/pods/coredns-5d4-${padded(1, 5)}?resourceVersion=0`;
  for (let tries = 0; tries < 300 && (await server.call('GET', last)) === undefined; tries++) await sleep(1000);
  return appPods + daemonSetNames.length * workers + 2;
}
