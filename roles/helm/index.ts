import { z } from 'zod';
import { prepareRelease } from '../../kube/downloads/release.ts';
import { takeOverShape } from '../../kube/host/replacement.ts';
import { artifact, defineRole } from '../../lib/index.ts';

export const helmSettings = z.strictObject({
  enabled: z
    .boolean()
    .default(false)
    .describe('install helm on all control-plane nodes even if no add-on needs it; false does not uninstall it'),
});

export const helmVars = z.strictObject({
  source: artifact.describe('release archive helm-vVERSION-linux-ARCH.tar.gz'),
  ...takeOverShape,
});

/** Installs the helm program, which `helmRelease` runs. */
export const helm = defineRole({
  name: 'helm',
  vars: helmVars,
  async run(context, vars) {
    const { facts, ensure } = context;
    const release = await prepareRelease(context, vars, {
      name: 'helm',
      members: [`linux-${facts.arch}/helm`],
      showsVersion: false,
    });

    await ensure(release.install());
  },
});
