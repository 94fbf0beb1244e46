import { existsSync, readdirSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { sourceDirs } from '../architecture/imports.ts';
import { artefactKey } from './artefact.ts';
import { images, mirrorTree, systems } from './artefacts.ts';
import { digestOf, filesIn } from './digest.ts';
import { bundle, cacheDir, keyPath, lockPath, selectedSystem } from './layout.ts';
import { hostsOf, type Shape } from './shape.ts';

/** Decides under which name a built cluster is saved, and for how long. */

export const clustersDir = join(cacheDir, 'clusters');

/** A host takes about a gigabyte. */
const maxClusters = 3;

/** A saved cluster's certificates and tokens age with the machine's clock. After a day, it is built again. */
const maxAgeMs = 24 * 3_600_000;

/** The files that decide what `site` makes of the lab's hosts. */
const builtBy = [...sourceDirs, 'scripts/build', 'package-lock.json', 'test/lab'];

/** Returns the directory of the cluster that this code builds on this lab, with these arguments of `site`. */
export function clusterDirectory(shape: Shape, siteArgs: readonly string[]): string {
  const roots = hostsOf(shape).map((name) => systems[selectedSystem(name)].rootfs);
  const artefacts = [...roots, mirrorTree, images].map(artefactKey);
  const inputs = JSON.stringify({ shape, siteArgs, artefacts, bundle: bundle.from() });
  // Runs leave their journals, backups and kubeconfigs next to the inventory.
  const code = filesIn(builtBy).filter((file) => !/^test\/lab\/(.*\/)?(\.konverge\/|backups\/|kubeconfig)/.test(file));
  return join(clustersDir, digestOf(inputs, [...code, lockPath, `${keyPath}.pub`]));
}

/** Removes the clusters in `folder` that are too old or too many, and those whose saving was interrupted. */
export function pruneClusters(folder: string, now: number = Date.now()): void {
  if (!existsSync(folder)) return;
  const all = readdirSync(folder).map((name) => join(folder, name));
  const savedAt = (path: string): number => statSync(path).mtimeMs;
  const kept = all
    .filter((path) => !path.endsWith('.part') && now - savedAt(path) < maxAgeMs)
    .toSorted((a, b) => savedAt(b) - savedAt(a))
    .slice(0, maxClusters);
  for (const path of all.filter((each) => !kept.includes(each))) rmSync(path, { recursive: true });
}
