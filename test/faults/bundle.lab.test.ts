/* evidence
needs: own hosts
keepsDefaultCluster: false
covers:
  [cluster/features/downloads.ts, commands/bundle, playbooks/bundle.ts, playbooks/mirror.ts, roles/bundle-verify,
   roles/mirror]
proves:
  Air-gapped installation: cluster with stubs
*/

import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { changed, lab, labInventory, playbook, site, ssh } from '../e2e/site.ts';
import { bundle, cacheDir, hostNames, mirror, network } from '../lab/layout.ts';
import { installMissing } from '../lab/machine.ts';
import { setUpstreamReachable, trustLabRegistry } from './air-gap.ts';

// Air-gapped installation from a bundle that a worker serves. The lab's mirror acts as upstream.

const home = mkdtempSync(join(tmpdir(), 'konverge-bundle-'));
const folder = join(home, 'bundle');
const bundled = labInventory('bundled');
const succeeded = { code: 0, failures: [] };

/** Builds the bundle with a HOME that lets skopeo use the lab's registry without TLS. */
function makeBundle(): string {
  const args = [folder, '--for', 'debian12/amd64', ...labInventory('upstream')];
  const result = spawnSync(process.execPath, ['--import', 'tsx', 'playbooks/bundle.ts', ...args], {
    encoding: 'utf8',
    env: { ...process.env, HOME: home, KONVERGE_LAB_CACHE: cacheDir, NO_COLOR: '1' },
  });
  expect(result).toMatchObject({ status: 0 });
  return result.stdout + result.stderr;
}

beforeAll(async () => {
  await installMissing(['skopeo']);
  trustLabRegistry(home);
  lab('reset', ...hostNames);
});

afterAll(async () => {
  await setUpstreamReachable(true);
  rmSync(home, { recursive: true });
});

it('a bundle is built and mounted on a worker, and upstream is blocked', async () => {
  expect(makeBundle()).toMatch(/is complete: \d+ files for 5 hosts/);
  vi.stubEnv('KONVERGE_LAB_BUNDLE', folder);
  lab('reset', bundle.host);
  vi.unstubAllEnvs();
  const probe = `timeout 3 bash -c ': </dev/tcp/${network.mirror}/${mirror.port}' 2>/dev/null && echo yes || echo no`;
  expect(ssh('wn01', probe)).toBe('yes');
  await setUpstreamReachable(false);
  expect(ssh('wn01', probe)).toBe('no');
});

it('mirror detects one corrupted byte in a file and in an image before any change', () => {
  const [file, blob] = ssh(
    bundle.host,
    `cd ${bundle.folder} && find github -type f | head -n 1 && find images/blobs -type f -size +100k | head -n 1`,
  ).split('\n');
  for (const path of [file, blob]) {
    ssh(
      bundle.host,
      `cd ${bundle.folder} && cp -p ${path} ${path}.kept && printf X | dd of=${path} bs=1 seek=999 conv=notrunc status=none`,
    );
  }
  const refused = playbook('playbooks/mirror.ts', ...bundled);
  expect(refused.code).toBe(2);
  expect(refused.failures[0]?.error.message).toContain(file);
  expect(refused.failures[0]?.error.message).toContain(blob);
  expect(changed(refused)).toEqual([]);
  for (const path of [file, blob]) ssh(bundle.host, `cd ${bundle.folder} && mv ${path}.kept ${path}`);
});

it('site builds a five-node cluster from the bundle', () => {
  expect(playbook('playbooks/mirror.ts', ...bundled)).toMatchObject(succeeded);
  expect(site(...bundled)).toMatchObject(succeeded);
  const nodes = ssh('mn01', 'kubectl --kubeconfig /etc/kubernetes/admin.conf get nodes --no-headers');
  expect(nodes.match(/ Ready /g)).toHaveLength(hostNames.length);
  const again = site(...bundled);
  expect(again).toMatchObject(succeeded);
  expect(changed(again)).toEqual([]);
});
