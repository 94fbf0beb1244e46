import { z } from 'zod';
import { findHealthyControlPlane } from '../../kube/control-plane/nodes.ts';
import { parseEtcdManifestVersion } from '../../kube/etcd/versions.ts';
import { clusterShape } from '../../kube/kubeadm/settings.ts';
import { etcdManifest } from '../../kube/paths.ts';
import { defineRole, fields, type Probe, sh } from '../../lib/index.ts';
import { assertNoProblems, sections } from '../../lib/internal.ts';

const releasePreflightVars = z.strictObject({
  excluded: z
    .array(
      z.object({
        component: z.enum(['containerd', 'etcd']),
        version: fields.version('2.2.0'),
        message: z.string(),
        fix: z.string(),
      }),
    )
    .describe('the configured releases that must not be installed, each with its error'),
  controlPlaneGroup: clusterShape.controlPlaneGroup,
  apiPort: clusterShape.apiPort,
});

/** Refuses to install a release with a known defect. A cluster that already runs it can still be managed. */
export const releasePreflight = defineRole({
  name: 'release-preflight',
  vars: releasePreflightVars,
  async run(context, vars) {
    const via = (await findHealthyControlPlane(context, vars)) ?? context;
    const installed = await via.read(installedProbe);
    assertNoProblems(vars.excluded.filter(({ component, version }) => installed[component] !== version));
  },
});

const installedProbe: Probe<Readonly<Record<'containerd' | 'etcd', string | undefined>>> = sections(
  'installed-releases',
  { containerd: sh`containerd --version 2>/dev/null`, etcd: sh`cat ${etcdManifest} 2>/dev/null || :` },
  (output) => ({
    containerd: /^containerd \S+ v?(\d+\.\d+\.\d+)/m.exec(output('containerd'))?.[1],
    etcd: parseEtcdManifestVersion(output('etcd')),
  }),
);
