import { z } from 'zod';
import { hasReceipt, releaseArchive } from '../../kube/downloads/release.ts';
import { takeOverShape } from '../../kube/host/replacement.ts';
import { artifact, defineRole, sourceFor } from '../../lib/index.ts';
import { takeoverAtLevel } from '../../lib/internal.ts';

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
  async run({ facts, ensure }, { source, takeOver }) {
    const program = releaseArchive('/usr/local/bin', {
      name: 'helm',
      ...sourceFor(facts, 'helm', source),
      members: { [`linux-${facts.arch}/helm`]: 'helm' },
    });
    await ensure(takeoverAtLevel(3, 'helm', { of: [program], allow: takeOver, isOwn: hasReceipt('helm') }), program);
  },
});
