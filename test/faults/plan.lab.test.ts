/* evidence
needs: default cluster
keepsDefaultCluster: true
covers: [lib/engine, lib/state]
proves:
  Saved plans: cluster with stubs
*/

import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { changed, site, ssh } from '../e2e/site.ts';

/** Creates and applies a plan for three hosts of an existing cluster. */

const folder = mkdtempSync(join(tmpdir(), 'konverge-lab-plan-'));
afterAll(() => rmSync(folder, { recursive: true }));

const limit = ['--limit', 'mn03,wn01,wn02'];
const manualEdit = '# by hand';

/** Breaks a unit, a file and a sysctl, each on a different host. */
function breakThree(): void {
  ssh('mn03', 'systemctl disable --now chrony');
  ssh('wn01', `echo "${manualEdit}" >> /etc/crictl.yaml`);
  ssh('wn02', 'sysctl -w net.ipv4.tcp_fin_timeout=77');
}

const broken = [
  expect.stringMatching(/^mn03 chrony service chrony/),
  expect.stringMatching(/^wn01 crictl file \/etc\/crictl\.yaml$/),
  expect.stringMatching(/^wn02 sysctl sysctls /),
];

/** Reads the three values that `breakThree` changes. */
const readState = (): readonly string[] => [
  ssh('mn03', 'systemctl is-active chrony || :'),
  ssh('wn01', 'tail -n 1 /etc/crictl.yaml'),
  ssh('wn02', 'cat /proc/sys/net/ipv4/tcp_fin_timeout'),
];
const brokenState = ['inactive', manualEdit, '77'];

describe('--check --out on three hosts, then --plan', () => {
  const plan = join(folder, 'plan.json');

  it('the plan contains only the three repairs, and the hosts are unchanged', () => {
    expect(changed(site())).toEqual([]);
    breakThree();
    const checked = site('--check', '--out', plan, ...limit);
    expect(checked).toMatchObject({ code: 0, failures: [] });
    expect(checked.recap.map(({ host }) => host)).toEqual(['mn03', 'wn01', 'wn02']);
    expect(changed(checked)).toEqual(broken);
    expect(JSON.parse(readFileSync(plan, 'utf8'))).toMatchObject({ selection: { limit: 'mn03,wn01,wn02' } });
    expect(readState()).toEqual(brokenState);
  });

  it('--plan makes exactly these changes, on these hosts', () => {
    const applied = site('--plan', plan);
    expect(applied).toMatchObject({ code: 0, failures: [] });
    expect(applied.recap.map(({ host }) => host)).toEqual(['mn03', 'wn01', 'wn02']);
    expect(changed(applied)).toEqual(broken);
    expect(readState()).toEqual(['active', expect.not.stringContaining(manualEdit), '30']);
    expect(changed(site())).toEqual([]);
  });
});

describe('drift after --check --out', () => {
  const plan = join(folder, 'drifted.json');

  it('--plan exits 2, names the host and resource, and changes no host', () => {
    breakThree();
    const checked = site('--check', '--out', plan, ...limit);
    expect(checked.code).toBe(0);
    expect(changed(checked)).toEqual(broken);
    ssh('mn03', `echo "${manualEdit}" >> /etc/crictl.yaml`);
    const refused = site('--plan', plan);
    expect(refused.code).toBe(2);
    expect(refused.failures).toMatchObject([
      {
        host: 'mn03',
        error: {
          message: expect.stringContaining('drifted from the plan (planned: no change; now: '),
          place: { host: 'mn03', role: 'crictl', resource: 'file /etc/crictl.yaml' },
        },
      },
    ]);
    expect(changed(refused)).toEqual([]);
    expect(readState()).toEqual(brokenState);
    expect(ssh('mn03', 'tail -n 1 /etc/crictl.yaml')).toBe(manualEdit);
  });

  it('site repairs all four resources', () => {
    const repaired = site();
    expect(repaired).toMatchObject({ code: 0, failures: [] });
    expect(changed(repaired)).toEqual([
      broken[0],
      expect.stringMatching(/^mn03 crictl file \/etc\/crictl\.yaml$/),
      ...broken.slice(1),
    ]);
    expect(changed(site())).toEqual([]);
  });
});
