import { z } from 'zod';
import { fromCatalogue, releaseShape, resolveSource } from '../../kube/downloads/defaults.ts';
import { downloadTools, toolsUnless } from '../../kube/downloads/tools.ts';
import { withDefaults } from '../../kube/with-defaults.ts';
import { artifact, defineRole, download, noConflictingPackages, sourceFor } from '../../lib/index.ts';
import { conflictingPackages } from './conflicts.ts';

export const runcVars = z.strictObject({ source: artifact.describe('static release binary runc.ARCH') });

export const runcPath = '/usr/local/sbin/runc';

const runcInput = runcVars.extend(releaseShape('1.3.6', artifact)).transform(
  fromCatalogue((vars, catalogue) => ({
    source: resolveSource('runc', vars, catalogue),
    ...toolsUnless(vars.source),
  })),
);

const role = defineRole({
  name: 'runc',
  vars: runcInput,
  async run({ facts, ensure }, vars) {
    await ensure(
      noConflictingPackages(conflictingPackages, 'it installs a second runc'),
      ...downloadTools(vars),
      download(runcPath, { ...sourceFor(facts, 'runc', vars.source), mode: 0o755 }),
    );
  },
});

/** Installs a runc release as /usr/local/sbin/runc, and rejects packages that provide another runc. */
export const runc = withDefaults(runcVars, role);
