import { existsSync, rmSync } from 'node:fs';
import { z } from 'zod';
import { waitUntil } from '../e2e/leaving.ts';
import { changed, labInventory, type SiteRun, site, ssh } from '../e2e/site.ts';
import { setup as buildPackage } from '../support/build-setup.ts';
import { logProgress } from './artefact.ts';
import { clusterDirectory, clustersDir, pruneClusters } from './cluster-cache.ts';
import { resetHosts } from './containers.ts';
import { groups } from './layout.ts';
import { withLock } from './lock.ts';
import { loadHosts, powerOn, saveHosts } from './saved-hosts.ts';
import { hostsOf, type Shape } from './shape.ts';

const podList = z.object({
  items: z.array(
    z.object({
      metadata: z.object({ name: z.string() }),
      spec: z.object({ nodeName: z.string().optional() }),
      status: z.object({
        phase: z.string(),
        conditions: z.array(z.object({ type: z.string(), status: z.string() })).default([]),
        containerStatuses: z
          .array(z.object({ state: z.object({ running: z.object({ startedAt: z.string() }).optional() }) }))
          .default([]),
      }),
    }),
  ),
});

/** Returns the scheduled pods that are not Ready with containers started since `bootedAt`. Until its kubelet reports, a pod has its saved status. */
export function podsStillStarting(json: string, bootedAt: number): readonly string[] {
  return podList
    .parse(JSON.parse(json))
    .items.filter(({ spec, status }) => spec.nodeName !== undefined && status.phase !== 'Succeeded')
    .filter(({ status: { conditions, containerStatuses } }) => {
      const isReady = conditions.some(({ type, status }) => type === 'Ready' && status === 'True');
      const starts = containerStatuses.map(({ state }) => Date.parse(state.running?.startedAt ?? ''));
      return !isReady || !starts.every((startedAt) => startedAt >= bootedAt);
    })
    .map(({ metadata }) => metadata.name);
}

function runSite(args: readonly string[]): SiteRun {
  const run = site(...args);
  if (run.code === 0) return run;
  throw new Error(`site exited with ${run.code}: ${JSON.stringify(run.failures)}\n${run.stderr}`);
}

/** Powers the hosts on. @throws Error unless all pods start, and `site` passes without a change */
async function boot(shape: Shape, siteArgs: readonly string[]): Promise<void> {
  const [bootedAt, [first]] = [Date.now(), shape.controlPlane];
  if (first === undefined) throw new Error('the shape has no control-plane node');
  await withLock(() => powerOn(hostsOf(shape)));
  const listPods = 'kubectl --kubeconfig /etc/kubernetes/admin.conf --request-timeout 10s get pods -A -o json';
  await waitUntil('all pods are Ready after the boot', 600, () => {
    const starting = podsStillStarting(ssh(first, listPods), bootedAt);
    if (starting.length > 0) throw new Error(`not Ready: ${starting.join(', ')}`);
    return true;
  });
  const changes = changed(runSite(siteArgs));
  if (changes.length > 0) throw new Error(`site changed the cluster after its boot:\n${changes.join('\n')}`);
}

/**
 * Gives the hosts the cluster that `site` builds with these arguments: that of the shape, or else the default cluster of
 * hosts.ts. Loads it if it is saved, and otherwise builds and saves it. In both cases, the hosts have just booted.
 */
export async function startCluster(given: Shape | undefined, args: readonly string[]): Promise<void> {
  const shape: Shape = given ?? groups;
  const names = hostsOf(shape);
  const siteArgs = [...(given === undefined ? ['--inventory', 'test/lab/hosts.ts'] : labInventory('shape')), ...args];
  process.env['LAB_SHAPE'] = JSON.stringify(shape);
  process.env['KONVERGE_LAB_ROUTED'] = shape.routed?.join(',') ?? '';
  // The playbooks run dist/, which must match the source that the directory is named after.
  buildPackage();
  const [directory, startedAt] = [clusterDirectory(shape, siteArgs), Date.now()];
  const log = (step: string): void =>
    logProgress(`${names.join(' ')}: ${step} after ${Math.round((Date.now() - startedAt) / 1000)} s`);
  const wasSaved = await withLock(async () => {
    pruneClusters(clustersDir);
    const exists = existsSync(directory);
    await (exists ? loadHosts(names, directory) : resetHosts(names));
    return exists;
  });
  if (!wasSaved) {
    runSite(siteArgs);
    log('built the cluster');
    await withLock(async () => {
      await saveHosts(names, directory);
      pruneClusters(clustersDir);
    });
  }
  log(`${wasSaved ? 'loaded' : 'saved'} ${directory}`);
  try {
    await boot(shape, siteArgs);
  } catch (error) {
    // The next test builds a new cluster instead of failing in the same way.
    rmSync(directory, { recursive: true, force: true });
    throw error;
  }
  log('the cluster is ready');
}
