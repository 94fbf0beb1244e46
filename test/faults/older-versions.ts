import { expect } from 'vitest';
import { lab, site } from '../e2e/site.ts';
import { hostNames, kubernetes, versionArgs } from '../lab/layout.ts';
import { mirroredVersions } from '../lab/releases.ts';

/** Rebuilds the lab's cluster with the previous minor version of Kubernetes and the older containerd. */
export function installOlderVersions(): void {
  lab('reset', ...hostNames);
  const run = site(
    ...versionArgs(kubernetes.older[3]),
    '-e',
    `versions.containerd=${mirroredVersions('containerd')[0]}`,
  );
  expect(run).toMatchObject({ code: 0, failures: [] });
}
