import { parse } from 'yaml';
import { checkCluster } from '../../../cluster/checks/index.ts';
import { clusterVars } from '../../../cluster/vars.ts';
import { isPlainMap } from '../../../lib/core/objects.ts';

const base = `
cluster: { nodeNetwork: 192.168.10.0/24, podSubnet: 10.244.0.0/16, serviceSubnet: 172.16.0.0/16, endpoint: { vip: 192.168.10.240 } }
versions: { kubernetes: 1.34.3 }
chrony: { pools: [pool.test] }`;

/** Vars as the content of a YAML flow map, by the name of a group or a host. */
export type Layers = Readonly<Record<string, string>>;

function merge(a: unknown, b: unknown): unknown {
  if (!isPlainMap(a) || !isPlainMap(b)) return b === undefined ? a : b;
  return Object.fromEntries(Object.keys({ ...a, ...b }).map((key) => [key, merge(a[key], b[key])]));
}

const nodes = { mn01: 'controlPlane', mn02: 'controlPlane', mn03: 'controlPlane', wn01: 'workers', wn02: 'workers' };

/** Checks a cluster of five nodes, and of the etcd host e1 if there is a layer `etcd`. It reads no files. */
export function checkLayers(layers: Layers) {
  const parsed = new Map<string, ReturnType<typeof clusterVars.parse>>();
  const hosts = Object.entries({ ...nodes, ...('etcd' in layers && { e1: 'etcd' }) }).map(([name, group], i) => {
    const texts = ['all', group, name].map((layer) => `{ ${layers[layer] ?? ''} }`);
    const vars =
      parsed.get(texts.join()) ??
      clusterVars.parse(texts.map((text): unknown => parse(text)).reduce(merge, parse(base)));
    parsed.set(texts.join(), vars);
    return { name, address: `192.168.10.${i + 1}`, groups: [group], vars };
  });
  return checkCluster(hosts);
}

/** Returns each distinct result as `error PATH` or `note PATH`. Notes about the choice of versions are left out. */
export const verdicts = (layers: Layers): readonly string[] => [
  ...new Set(
    checkLayers(layers)
      .filter(
        ({ path, severity }) =>
          severity === undefined || path.join('.') !== 'versions.kubernetes' || !('all' in layers),
      )
      .map(({ severity = 'error', path }) => `${severity} ${path.join('.')}`),
  ),
];
