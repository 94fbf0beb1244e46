import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { changed, lab, labInventory, on, playbook, site } from '../e2e/site.ts';
import { bundle, cacheDir, hostNames, mirror, network } from '../lab/layout.ts';
import { installMissing } from '../lab/machine.ts';
import { setUpstreamReachable, trustLabRegistry } from './air-gap.ts';

// A site without internet: a bundle is made, carried in, served by a worker, and a cluster comes out of it. The lab's mirror is upstream.

const home = mkdtempSync(join(tmpdir(), 'konverge-bundle-'));
const folder = join(home, 'bundle');
const bundled = labInventory('bundled');
const well = { code: 0, failures: [] };

/** In a home where skopeo knows that the lab's registry speaks HTTP. */
function makeBundle(): string {
  const words = [folder, '--for', 'debian12/amd64', ...labInventory('upstream')];
  const done = spawnSync(process.execPath, ['--import', 'tsx', 'playbooks/bundle.ts', ...words], {
    encoding: 'utf8',
    env: { ...process.env, HOME: home, KONVERGE_LAB_CACHE: cacheDir, NO_COLOR: '1' },
  });
  expect(done).toMatchObject({ status: 0 });
  return done.stdout + done.stderr;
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

it('a bundle is made, carried to a worker, and upstream is gone', async () => {
  expect(makeBundle()).toContain('has all that 5 hosts need');
  vi.stubEnv('KONVERGE_LAB_BUNDLE', folder);
  lab('reset', bundle.host);
  vi.unstubAllEnvs();
  const asked = `timeout 3 bash -c ': </dev/tcp/${network.mirror}/${mirror.port}' 2>/dev/null && echo yes || echo no`;
  expect(on('wn01', asked)).toBe('yes');
  await setUpstreamReachable(false);
  expect(on('wn01', asked)).toBe('no');
});

it('one byte of a file and one of an image are found before anything is installed', () => {
  const [file, blob] = on(
    bundle.host,
    `cd ${bundle.folder} && find github -type f | head -n 1 && find images/blobs -type f -size +100k | head -n 1`,
  ).split('\n');
  for (const each of [file, blob]) {
    on(
      bundle.host,
      `cd ${bundle.folder} && cp -p ${each} ${each}.kept && printf X | dd of=${each} bs=1 seek=999 conv=notrunc status=none`,
    );
  }
  const refused = playbook('playbooks/mirror.ts', ...bundled);
  expect(refused.code).toBe(2);
  expect(refused.failures[0]?.error.message).toContain(file);
  expect(refused.failures[0]?.error.message).toContain(blob);
  expect(changed(refused)).toEqual([]);
  for (const each of [file, blob]) on(bundle.host, `cd ${bundle.folder} && mv ${each}.kept ${each}`);
});

it('a host serves it, and five bare hosts become a cluster out of it', () => {
  expect(playbook('playbooks/mirror.ts', ...bundled)).toMatchObject(well);
  expect(site(...bundled)).toMatchObject(well);
  const nodes = on('mn01', 'kubectl --kubeconfig /etc/kubernetes/admin.conf get nodes --no-headers');
  expect(nodes.match(/ Ready /g)).toHaveLength(hostNames.length);
  const again = site(...bundled);
  expect(again).toMatchObject(well);
  expect(changed(again)).toEqual([]);
});

it('the lab is as it was', async () => {
  await setUpstreamReachable(true);
  lab('reset', ...hostNames);
  expect(site()).toMatchObject(well);
});
