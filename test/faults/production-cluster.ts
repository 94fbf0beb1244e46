import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { z } from 'zod';
import { isPlainMap } from '../../lib/internal.ts';
import { run, startCluster } from '../e2e/cluster.ts';
import { lab, type SiteRun, ssh } from '../e2e/site.ts';
import { type ContainerName, groups, kubernetes, productionRecordsDir, selectedMachine } from '../lab/layout.ts';
import { overridesWithHelm } from '../lab/overrides.ts';
import type { Shape } from '../lab/shape.ts';

/**
 * The cluster that the tests of access and component files share, in node-local mode: five hosts, or the one machine
 * that KONVERGE_LAB_MACHINE names. It keeps the vars that each test applied, so the tests can run in any order.
 */

type Vars = Readonly<Record<string, unknown>>;

const only = selectedMachine();

/** The first control-plane node. */
export const firstNode: ContainerName = only ?? groups.controlPlane[0];

const hosts: Shape = only === undefined ? groups : { controlPlane: [only] };

const initialVars: Vars = {
  versions: { kubernetes: kubernetes.previousPatch },
  // The lab has no image of the etcd that this patch release selects.
  kubeadm: { etcdImage: { imageTag: '3.6.5-0' } },
};

/** The vars belong to the cluster, whose CA identifies it. */
const record = z.object({ ca: z.string(), vars: z.record(z.string(), z.unknown()) });
const recordFile = join(productionRecordsDir, `${only ?? 'five-hosts'}.json`);

const readCa = (): string => ssh(firstNode, 'cat /etc/kubernetes/pki/ca.crt 2>/dev/null || :');

function readRecord(): z.output<typeof record> | undefined {
  try {
    return record.parse(JSON.parse(readFileSync(recordFile, 'utf8')));
  } catch {
    return undefined;
  }
}

/** Merges maps key by key. `undefined` removes a key. */
function merge(base: Vars, changes: Vars): Vars {
  const entries = Object.entries({ ...base, ...changes }).flatMap(([name, value]) => {
    const old = base[name];
    if (value === undefined) return [];
    return [[name, isPlainMap(value) ? merge(isPlainMap(old) ? { ...old } : {}, { ...value }) : value] as const];
  });
  return Object.fromEntries(entries);
}

const keptVars = (): Vars => readRecord()?.vars ?? initialVars;

/** Returns the shape with the kept vars and these changes, which are neither applied nor kept. */
export const productionShape = (changes: Vars = {}): Shape => ({
  ...hosts,
  vars: merge(overridesWithHelm, merge(keptVars(), changes)),
});

/** Records changes that have been applied. Returns the new shape. */
function keepVars(changes: Vars): Shape {
  mkdirSync(dirname(recordFile), { recursive: true });
  writeFileSync(recordFile, JSON.stringify({ ca: readCa(), vars: merge(keptVars(), changes) }));
  return productionShape();
}

/** Runs `site` with these changes, expects it to succeed, and keeps them for the following tests. */
export function applyVars(changes: Vars, ...args: readonly string[]): SiteRun {
  const result = run(productionShape(changes), 'site', ...args);
  keepVars(changes);
  return result;
}

/** Returns the shape of the running cluster. If there is none, starts one that has `varsOfNewCluster` from the start. */
export function productionCluster(varsOfNewCluster: Vars = {}): Shape {
  lab('start', firstNode);
  const ca = readCa();
  if (ca !== '' && ca === readRecord()?.ca) return productionShape();
  rmSync(recordFile, { force: true });
  startCluster(productionShape(varsOfNewCluster));
  return keepVars(varsOfNewCluster);
}
