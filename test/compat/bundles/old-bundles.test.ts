import { expect, test } from 'vitest';
import { host } from '../../../entries/testing.ts';
import { readBundleIndex } from '../../../kube/downloads/bundle-index.ts';
import type { Pins } from '../../../lib/core/pins.ts';
import { inNewRun } from '../../../lib/core/run.ts';
import { stubContext } from '../../support/stub-context.ts';
import { bundleUrl, completePins, listContents, projects } from './contents.ts';
import { readBundle, recordedReleases } from './records.ts';

// Releases with equal bundles share a test.
const cases = projects.flatMap((project) => {
  const all = recordedReleases.map((release) => ({ release, project, bundle: readBundle(release, project.name) }));
  return [...new Map(all.map((one) => [one.bundle.join(), one])).values()];
});

/** The lock file that was written together with the bundle. */
const lockOf = (sums: string): Pins => ({
  ...completePins,
  find(request) {
    const sha256 = completePins.find(request);
    return sha256 !== undefined && sums.includes(sha256) ? sha256 : request.sha256;
  },
});

const advice =
  'Keep the checksum of a replaced default, and list that of a preset in formerVersions. A new package or image must be optional';

test.each(cases)(
  'the project $project.name needs only what its bundle of $release has',
  async ({ project, bundle }) => {
    const sums = bundle.join('\n');
    const needed = await inNewRun(async () => {
      // The run keeps this answer, so the roles get it although they run without a host.
      const node = stubContext({
        host: host('cp1', '192.0.2.11'),
        read: async (probe) => probe.parse(Buffer.from(sums)),
      });
      await readBundleIndex(node, { mirror: bundleUrl });
      return listContents(project, lockOf(sums));
    });
    expect(needed).toContain('package kubeadm');
    expect({ advice, missing: needed.filter((line) => !bundle.includes(line)) }).toEqual({ advice, missing: [] });
  },
);
