import { z } from 'zod';
import { shareReads } from '../../kube/api/shared-reads.ts';
import { selectRegistry } from '../../kube/calico/changes.ts';
import { calicoManifestPath } from '../../kube/calico/network.ts';
import { rewriteImage } from '../../kube/calico/objects.ts';
import { selectSettings } from '../../kube/calico/settings.ts';
import { calicoStateProbe, requireState } from '../../kube/calico/state.ts';
import { calicoVars } from '../../kube/calico/vars.ts';
import { findHealthyControlPlane, hostApiServer } from '../../kube/control-plane/nodes.ts';
import { markerDir } from '../../kube/paths.ts';
import { clusterVersionsProbe } from '../../kube/upgrade/versions.ts';
import { type Context, defineRole, image, type Probe, sh } from '../../lib/index.ts';
import { mirroredDownload, named, planned, rootFile } from '../../lib/internal.ts';

const calicoImagesVars = calicoVars
  .pick({
    version: true,
    variant: true,
    source: true,
    imageRegistry: true,
    formerRegistry: true,
    controlPlaneGroup: true,
    apiPort: true,
  })
  .extend({
    step: z.enum(['download', 'pull']).describe('the step to run; use one play for each, in this order'),
    kubernetes: z
      .string()
      .optional()
      .describe('target Kubernetes version; nothing is pulled if neither it nor Calico changes'),
  });

type CalicoImagesVars = z.output<typeof calicoImagesVars>;

/** The installed manifest is not replaced early, because its checksum tells which version the cluster runs. */
const nextManifestPath = `${markerDir}/calico-next.yaml`;

/**
 * Pulls the images of a Calico release before role calico applies it. The DaemonSet stops a node's old pod before it
 * pulls, so a failed pull would leave that node without Calico. Run `download` on the control-plane nodes, and then
 * `pull` on all nodes.
 */
export const calicoImages = defineRole({
  name: 'calico-images',
  vars: calicoImagesVars,
  run: (context, vars) => (vars.step === 'download' ? downloadManifest : pullManifestImages)(context, vars),
});

async function downloadManifest({ ensure, read }: Context, { source }: CalicoImagesVars): Promise<void> {
  const images = await read(manifestImagesProbe(source.sha256));
  if (images.length === 0) await ensure(mirroredDownload(nextManifestPath, { ...rootFile, ...source }));
}

async function pullManifestImages(context: Context, vars: CalicoImagesVars): Promise<void> {
  const controlPlane = await findHealthyControlPlane(context, vars);
  if (controlPlane === undefined) return;
  const via = shareReads(context, controlPlane, { purpose: `images of Calico ${vars.version} for ${vars.kubernetes}` });
  const images = await via.read(manifestImagesProbe(vars.source.sha256));
  if (images.length === 0) {
    if (!context.check)
      return context.note(`Calico's images are not pulled: ${via.host.name} does not have the manifest`);
    const changes = [{ path: 'pull all images', dependsOn: `download ${nextManifestPath}` }];
    await context.ensure(planned('images', `Calico v${vars.version}`, changes));
    return;
  }
  const state = requireState(await via.read(calicoStateProbe(hostApiServer(via.host, vars))));
  const imageRegistry = selectRegistry(state, vars);
  const { variant } = selectSettings({ variant: vars.variant }, state);
  const used = images.filter((ref) => variant === 'typha' || !ref.includes('/typha:'));
  const refs = used.map((ref) => rewriteImage(ref, { ...vars, imageRegistry }));
  if (vars.kubernetes !== undefined && refs.includes(state.node?.image ?? '')) {
    // A node needs the images of pods that run elsewhere only if the drains of an upgrade may move them.
    const { nodes } = await via.read(clusterVersionsProbe(hostApiServer(via.host, vars)));
    if (nodes.every(({ version }) => version === vars.kubernetes)) return;
  }
  await context.ensure(...refs.map((ref) => image(ref)));
}

/** Lists the images of the manifest with this checksum, or none if the host does not have it. */
const manifestImagesProbe = (sha256: string): Probe<readonly string[]> => ({
  script: named(
    'calico-images',
    sh`for file in ${[calicoManifestPath, nextManifestPath]}; do
  [ -f "$file" ] && [ "$(sha256sum <"$file")" = ${`${sha256}  -`} ] || continue
  grep -F 'image: ' "$file"
  break
done
exit 0`,
  ),
  parse(out) {
    const matches = out.toString('utf8').matchAll(/^[^#\n]*?\bimage: ["']?([\w.:-]+\/[\w./:@-]+)/gm);
    return [...new Set([...matches].flatMap(([, ref]) => ref ?? []))];
  },
});
