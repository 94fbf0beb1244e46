// Installs and upgrades a chart with helm on one API server, and with konverge on another.

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { listAt, stringAt } from '../../kube/helm/api.ts';
import type { ChartSource } from '../../kube/helm/chart.ts';
import { helmRelease } from '../../kube/helm/helm-release.ts';
import { asRecord } from '../../kube/manifests/kube-object.ts';
import { getAtPath } from '../../lib/core/objects.ts';
import { loadAddonProject } from './addon-host.ts';
import { type ApiServer, type HelmMajor, startApiServer } from './api-server.ts';
import { ensureHere, toLines } from './helm.ts';
import { tempDir } from './resource-harness.ts';

export interface ServerPair {
  readonly helm: ApiServer;
  readonly konverge: ApiServer;
  stop(): Promise<unknown>;
}

export async function startServerPair(): Promise<ServerPair> {
  const [helm, konverge] = await Promise.all([startApiServer(), startApiServer()]);
  return { helm, konverge, stop: () => Promise.all([helm.stop(), konverge.stop()]) };
}

export interface Comparison {
  /** Of the release and its namespace. */
  readonly name: string;
  readonly chart: ChartSource;
  /** The chart and further options as helm takes them. */
  readonly helmArgs: readonly string[];
  /** One line of YAML for the install, and one for the upgrade. */
  readonly values: readonly [string, string];
  readonly prepare?: (api: ApiServer) => Promise<unknown>;
  /** A manual change after the install. konverge's repair must then equal a `helm upgrade` with the same values. */
  readonly edit?: (api: ApiServer) => Promise<unknown>;
}

/** Returns the lines that konverge reported for each step. */
export async function expectSameAsHelm(servers: ServerPair, major: HelmMajor, comparison: Comparison) {
  const { name, chart, helmArgs, values, prepare, edit } = comparison;
  const both = [servers.helm, servers.konverge];
  const file = join(await tempDir(), 'values.yaml');
  const reported: (readonly string[])[] = [];
  async function step(verb: readonly string[], yaml: string): Promise<void> {
    writeFileSync(file, yaml);
    const { hosts } = await loadAddonProject({ addons: `{ app: { chart: folder, values: ${yaml} } }` });
    const parsed = asRecord(getAtPath(hosts[0]?.vars.addons, ['app', 'values']));
    const { kubeconfig } = servers.konverge;
    const resource = helmRelease(name, { kubeconfig, namespace: name, chart, values: parsed, wait: false });
    const ensure = async () => toLines(await ensureHere(resource, servers.konverge.environment(major)));
    const [lines] = await Promise.all([
      ensure(),
      servers.helm.helm([...verb, name, ...helmArgs, '-n', name, '-f', file], major),
    ]);
    reported.push(lines);
    const [expected, actual] = await Promise.all(both.map(listAllObjects));
    expect(actual).toEqual(expected);
    expect(await ensure()).toEqual([]);
  }
  if (prepare !== undefined) await Promise.all(both.map(prepare));
  await step(['install', '--create-namespace'], values[0]);
  if (edit !== undefined) {
    await Promise.all(both.map(edit));
    await step(['upgrade'], values[0]);
  }
  await step(['upgrade'], values[1]);
  return reported;
}

/** What the API server creates by itself, with random names or its own port and certificate. */
const isInternal = (path: string): boolean =>
  /\/(?:leases|events|ipaddresses|componentstatuses)\/|default\/kubernetes$|apiserver-(?:authentication|legacy)|sh\.helm\.release/.test(
    path,
  );

const serverFields = /^(?:uid|resourceVersion|generation|creationTimestamp|managedFields|clusterIPs?|nodePort)$/;

/** Returns every object in the cluster by its path, without what is random, and without konverge's mark on a CRD. */
async function listAllObjects(api: ApiServer): Promise<Record<string, unknown>> {
  const read = (path: string) => api.call('GET', path);
  // The server of an aggregated API does not run here.
  const groups = listAt(await read('/apis'), 'groups').filter((group) => stringAt(group, 'name') !== 'metrics.k8s.io');
  const bases = ['/api/v1', ...groups.map((group) => `/apis/${stringAt(group, 'preferredVersion', 'groupVersion')}`)];
  const objects: Record<string, unknown> = {};
  for (const base of bases) {
    const listable = listAt(await read(base), 'resources').filter((type) => listAt(type, 'verbs').includes('list'));
    for (const list of listable.map((type) => `${base}/${stringAt(type, 'name')}`)) {
      for (const item of listAt(await read(list), 'items')) {
        const path = `${list}/${stringAt(item, 'metadata', 'namespace') ?? ''}/${stringAt(item, 'metadata', 'name')}`;
        if (!isInternal(path)) objects[path] = JSON.parse(JSON.stringify({ ...asRecord(item), status: 0 }, toStable));
      }
    }
  }
  return objects;
}

function toStable(key: string, value: unknown): unknown {
  if (serverFields.test(key)) return undefined;
  if (typeof value === 'string') return value.startsWith(btoa('-----BEGIN ').slice(0, 12)) ? 'generated' : value;
  if (key !== 'annotations') return value;
  const { 'konverge/release': _, ...rest } = asRecord(value);
  return Object.keys(rest).length === 0 ? undefined : rest;
}
