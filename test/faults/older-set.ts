import { expect } from 'vitest';
import { lab, site } from '../e2e/site.ts';
import { at, hostNames, kubernetes } from '../lab/layout.ts';
import { versionsOf } from '../lab/releases.ts';

/** Rebuilds the lab's cluster with the previous minor version of Kubernetes and the older containerd. */
export function installOlderSet(): void {
  lab('reset', ...hostNames);
  const run = site(...at(kubernetes.older[3]), '-e', `versions.containerd=${versionsOf('containerd')[0]}`);
  expect(run).toMatchObject({ code: 0, failures: [] });
}
