/* evidence
needs: default cluster
keepsDefaultCluster: true
covers: [entries, lib/cli, lib/engine, lib/select]
proves:
  Selection by tag and limit: cluster with stubs
*/

import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { describe, expect, it } from 'vitest';
import { inventoryFile, site, ssh } from '../e2e/site.ts';
import { selectedHosts } from '../lab/layout.ts';

describe('selection on an existing cluster', () => {
  it('--tags sysctl runs that role on every host, after the step that records what it installs', () => {
    const run = site('--tags', 'sysctl');
    expect(run.code).toBe(0);
    expect(new Set(run.resources.map(({ role }) => role))).toEqual(new Set(['leftovers', 'sysctl']));
    expect(new Set(run.resources.map(({ host }) => host)).size).toBe(selectedHosts.length);
  });

  it("--tags chrony,haproxy --limit 'workers:!wn02' runs chrony on wn01 alone", () => {
    const run = site('--tags', 'chrony,haproxy', '--limit', 'workers:!wn02');
    expect(run.code).toBe(0);
    expect(new Set(run.resources.map(({ host, role }) => `${host} ${role}`))).toEqual(
      new Set(['wn01 leftovers', 'wn01 chrony']),
    );
  });

  it('a playbook in another directory imports a role by package name', () => {
    const folder = mkdtempSync(join(tmpdir(), 'own-playbook-'));
    try {
      mkdirSync(join(folder, 'node_modules'));
      symlinkSync(resolve('.'), join(folder, 'node_modules/konverge'));
      writeFileSync(join(folder, 'package.json'), '{ "type": "module" }');
      writeFileSync(join(folder, 'clock.ts'), userPlaybook);
      const args = [
        '--import',
        import.meta.resolve('tsx'),
        'clock.ts',
        '--inventory',
        resolve(inventoryFile),
        '--plain',
      ];
      const result = spawnSync(process.execPath, args, { cwd: folder, encoding: 'utf8' });
      expect(result).toMatchObject({ status: 0, stderr: expect.not.stringContaining('✖') });
      expect(result.stdout).toMatch(/wn01 · chrony · file/);
      expect(ssh('wn01', 'cat /etc/chrony/chrony.conf')).toContain('10.77.0.1');
    } finally {
      rmSync(folder, { recursive: true });
    }
    expect(site('--tags', 'chrony', '--limit', 'wn01').recap[0]?.changed).toBeGreaterThan(0);
  });
});

const userPlaybook = `import type { inventory } from '${new URL('../../hosts.ts', import.meta.url).pathname}';
import { main, play, playbook } from 'konverge';
import { chrony } from 'konverge/roles/chrony';

const clock = playbook<typeof inventory>('clock', ({ group }) => [
  play('Configure chrony on one worker', group('workers').first, [chrony({ servers: ['10.77.0.1'] })]),
]);

await main(import.meta, clock);
`;
