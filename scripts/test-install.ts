import { build } from '../test/lab/artefact.ts';
import { requiredArtefacts, systems } from '../test/lab/artefacts.ts';
import { requireExpectedVersions } from '../test/lab/expected-versions.ts';
import { withLock } from '../test/lab/lock.ts';
import { installMissing } from '../test/lab/machine.ts';
import { prepareChromium } from '../test/lib/report/browser/chromium.ts';
import { installAnsible } from '../test/support/ansible.ts';
import { installClusterPrograms } from '../test/support/api-server.ts';
import { setup as installPackages } from '../test/support/machine-setup.ts';

// `scripts/test-install.ts STEP...` installs what the tests would install at their start, so that it can overlap with other stages.

/** `lifecycle` has hosts of the RHEL stub. */
const labArtefacts = [...requiredArtefacts, systems.el9.rootfs, ...systems.el9.served];

const steps: Readonly<Record<string, () => unknown>> = {
  packages: installPackages,
  chromium: prepareChromium,
  'cluster-programs': installClusterPrograms,
  ansible: installAnsible,
  'lab-packages': () => withLock(installMissing),
  'lab-artefacts': () => withLock(() => Promise.all(labArtefacts.map(build))),
  'lab-versions': requireExpectedVersions,
};

for (const name of process.argv.slice(2)) {
  const step = steps[name];
  if (step === undefined) throw new Error(`unknown step ${name}: use ${Object.keys(steps).join(', ')}`);
  await step();
}
