// The steps of `adopt` that precede the conversion of the nodes.

import { type ClusterHost, isControlPlane, isNode } from '../../cluster/core/topology.ts';
import { needsAdoptionProbe } from '../../cluster/features/guard.ts';
import { fileExistsProbe } from '../../kube/api/record.ts';
import { adoptMarker } from '../../kube/paths.ts';
import type { Context } from '../../lib/index.ts';
import { pkg } from '../../lib/index.ts';
import { backup } from '../../roles/backup/index.ts';
import { directoriesCanChange } from '../../roles/containerd/internal.ts';
import { hostname } from '../../roles/hostname/index.ts';
import { noEndpointConflict } from '../../roles/hostname/internal.ts';
import { packageRepos } from '../../roles/package-repos/index.ts';
import { preflight } from '../../roles/preflight/index.ts';
import { proxyAndCa } from '../../roles/proxy-and-ca/index.ts';
import { addEndpointToCertificate, readKeyToCopy } from './convert/control-plane.ts';
import { runLocalHaproxy } from './convert/endpoint.ts';
import { type Conversion, markedAs } from './convert/steps.ts';
import { listLocalProxies } from './kubespray.ts';

/** Also makes the checks of later steps, so that they refuse the run before its first change. */
export async function runPreflight(conversion: Conversion): Promise<void> {
  const { context, host, vars } = conversion;
  await context.use(preflight({ ...vars.preflight(host), endpoint: undefined }));
  const { endpoint } = vars.hostname(host);
  await context.ensure(
    endpoint !== undefined && noEndpointConflict({ name: endpoint.name, address: endpoint.vip }),
    isNode(host) && directoriesCanChange(host.vars.containerd),
  );
  if (isControlPlane(host)) await readKeyToCopy(conversion);
}

/** An interrupted adoption has passed its checks, and may have left the API down. */
export const isUntouched = async ({ read }: Context, host: ClusterHost): Promise<boolean> =>
  (await read(needsAdoptionProbe(host))) && !(await read(fileExistsProbe(adoptMarker)));

export async function backUpOnce({ context, host, vars, survey }: Conversion): Promise<void> {
  if (!survey.files.has(adoptMarker)) await context.use(backup(vars.backup(host)));
}

export async function startEndpoint(conversion: Conversion): Promise<void> {
  const { context, host, vars, survey } = conversion;
  await context.ensure(markedAs('pending'));
  await context.use(hostname(vars.hostname(host)));
  await context.use(proxyAndCa(vars.proxyAndCa(host)));
  await context.use(packageRepos(vars.packageRepos(host)));
  await context.ensure(pkg('curl'));
  await runLocalHaproxy(conversion, listLocalProxies(survey).length > 0);
  if (isControlPlane(host)) await addEndpointToCertificate(conversion);
}
