import { waitIfLegacy } from '../../lib/compat/calico.ts';
import { type Context, download } from '../../lib/index.ts';
import { applyClusterManifest, hostApiServer, markerDir } from '../../lib/kubernetes/internal.ts';
import { calicoWorkloads } from './network.ts';
import { calicoObjects } from './objects.ts';
import { ipPoolsProbe } from './pools.ts';
import type { CalicoVars } from './vars.ts';

const upstream = `${markerDir}/calico-upstream.yaml`;

/**
 * Every control plane gets the manifest, so that each can act; the first healthy one does.
 * @throws Refused when none is healthy
 */
export async function installCalico(context: Context, vars: CalicoVars): Promise<void> {
  const done = await applyClusterManifest(context, vars, {
    name: 'calico',
    kept: download(upstream, { ...vars.source }),
    path: upstream,
    sha256: vars.source.sha256,
    objects: (documents) => calicoObjects(documents, vars),
  });
  if (!done) return;
  await waitIfLegacy(context, vars, calicoWorkloads(vars), hostApiServer(context.host, vars));
  await comparePools(context, vars);
}

async function comparePools(context: Context, vars: CalicoVars): Promise<void> {
  const pools = await context.read(ipPoolsProbe(hostApiServer(context.host, vars)));
  if (pools.length === 0 || pools.includes(vars.podSubnet)) return;
  context.note(`Calico’s IP pool is ${pools.join(', ')}, not ${vars.podSubnet}: it was made once and follows no var`);
}
