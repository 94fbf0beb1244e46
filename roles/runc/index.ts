import { z } from 'zod';
import { catalogueKeys, fromCatalogue, releaseShape } from '../../kube/downloads/defaults.ts';
import { chooseRelease, hasReceipt, showingVersion, withSource } from '../../kube/downloads/release.ts';
import { startProgram } from '../../kube/downloads/start-commands.ts';
import { downloadTools } from '../../kube/downloads/tools.ts';
import { takeOverShape } from '../../kube/host/replacement.ts';
import { runcPath } from '../../kube/paths.ts';
import { withDefaults } from '../../kube/with-defaults.ts';
import { artifact, defineRole, noConflictingPackages, sourceFor, takeover } from '../../lib/index.ts';
import { programDownload } from '../../lib/internal.ts';
import { conflictingPackages } from './conflicts.ts';

export { runcPath };

const input = z.strictObject({ ...releaseShape('1.3.6', artifact), ...takeOverShape });

const role = defineRole({
  name: 'runc',
  vars: input.transform(fromCatalogue((vars, catalogue) => withSource('runc', vars, catalogue))),
  async run(context, given) {
    const { facts, ensure } = context;
    const vars = await chooseRelease('runc', context, given);
    const source = sourceFor(facts, 'runc', vars.source ?? {});
    const program = showingVersion(
      runcPath,
      source,
      programDownload(runcPath, { ...source, mode: 0o755 }, startProgram),
    );
    await ensure(
      noConflictingPackages(conflictingPackages, 'it installs a second runc'),
      // Early releases kept no record of runc, but installed it together with containerd.
      takeover('runc', { of: [program], allow: vars.takeOver, isOwn: hasReceipt('containerd') }),
      downloadTools(vars),
      program,
    );
  },
});

export const runcVars = input.omit({ ...catalogueKeys, version: true }).extend({ source: artifact });

/** Installs a runc release as /usr/local/sbin/runc, and rejects packages that provide another runc. */
export const runc = withDefaults(runcVars, role);
