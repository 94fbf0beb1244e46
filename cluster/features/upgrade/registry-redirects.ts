import { checkRegistryRedirects, enforcesDestinationPolicy } from '../../../kube/containerd/destination-policy.ts';
import { askVersion, components } from '../../../kube/downloads/installed-release.ts';
import { hasDestinationPolicy } from '../../../kube/releases/index.ts';
import { type Context, type Step, sourceFor, tasks } from '../../../lib/index.ts';
import { readToml } from '../../../roles/containerd/internal.ts';
import { resolveVersions } from '../../core/effective-versions.ts';
import { artifactSources } from '../../core/sources.ts';
import { isNode } from '../../core/topology.ts';
import type { ClusterVars } from '../../vars.ts';

/** Refuses a node whose next containerd would deny a redirect of one of its registries. It must follow `stageDownloads`. */
export const registryRedirectsStep: Step<ClusterVars> = tasks<ClusterVars>('registry-redirects', checkNextRelease, {
  when: (host) =>
    isNode(host) &&
    hasDestinationPolicy(host.vars.versions.containerd) &&
    enforcesDestinationPolicy(readToml(host.vars.containerd.extra)),
}).tagged('containerd');

async function checkNextRelease(context: Context, given: ClusterVars): Promise<void> {
  // A dry run has not downloaded the release.
  if (context.check) return;
  const installed = await askVersion(context, components.containerd);
  if (installed === undefined || hasDestinationPolicy(installed.version)) return;

  // A bundle may have only an earlier release.
  const { vars } = await resolveVersions(context, given, ['containerd'], 'newer');
  const version = vars.versions.containerd;
  if (!hasDestinationPolicy(version)) return;

  const { sha256 } = sourceFor(context.facts, 'containerd', artifactSources('containerd', vars));
  await checkRegistryRedirects(context, { version, sha256 });
}
