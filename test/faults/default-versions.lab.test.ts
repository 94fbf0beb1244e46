/* evidence
needs: default cluster
keepsDefaultCluster: true
covers: [cluster/features/runtime.ts, cluster/features/upgrade, cluster/releases]
proves:
  Components without a pinned version: cluster with stubs
*/

import { expect, it } from 'vitest';
import { changed, labInventory, playbook, site } from '../e2e/site.ts';
import { newestVersions } from '../lab/releases.ts';

// The installed versions differ from the defaults, as they can after an update of konverge.

const unpinned = labInventory('default-versions');

it('site keeps the installed versions, with a note', () => {
  const run = site(...unpinned);
  expect(run).toMatchObject({ code: 0, failures: [] });
  expect(changed(run)).toEqual([]);
  for (const name of ['runc', 'containerd', 'crictl', 'nerdctl', 'buildkit']) {
    expect(run.stdout).toContain(`keeping ${name} ${newestVersions()[name]}`);
  }
});

it('upgrade would install the defaults', () => {
  const check = playbook('playbooks/upgrade.ts', '--check', ...unpinned);
  expect(check).toMatchObject({ code: 0, failures: [] });
  expect(changed(check)).toEqual(
    expect.arrayContaining(['wn01 runc download /usr/local/sbin/runc', 'wn01 containerd archive containerd']),
  );
});
