import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { changed, lab, labInventory, on, playbook, type SiteRun, site, told } from '../e2e/site.ts';
import { at, hostNames, kubernetes } from '../lab/layout.ts';
import { compareSnapshots, takeSnapshot } from '../lab/snapshot.ts';
import { oneOfEachRole, untruths } from './rounds.ts';

/** Two hosts of other systems, from bare to a cluster; afterwards the lab has its ordinary cluster again. */

const pair = labInventory('pair');
const before = at(kubernetes.before);
const kubectl = (words: string): string => on('mn01', `kubectl --kubeconfig /etc/kubernetes/admin.conf ${words}`);

/** What is only there once a cluster is: `--check` on bare hosts names it in a note instead. */
const listed = (run: SiteRun): readonly string[] => changed(run).filter((line) => !/ (output|join data) /.test(line));

beforeAll(() => void lab('stop', 'mn02', 'mn03', 'wn02'));
afterAll(() => void vi.unstubAllEnvs());

describe.each([
  ['two hosts of Debian 13', 'debian13'],
  ['a control plane of Debian 13 and a worker of Debian 12', 'mn01=debian13,wn01=debian12'],
  ['two hosts with dnf', 'el9'],
])('%s', (_, systems) => {
  beforeAll(() => {
    vi.stubEnv('KONVERGE_LAB_SYSTEMS', systems);
    lab('reset', 'mn01', 'wn01');
  });

  it('become a cluster, by the changes that --check had listed', () => {
    const predicted = site(...pair, ...before, '--check');
    expect(predicted.failures).toEqual([]);
    const run = site(...pair, ...before);
    expect(run.failures).toEqual([]);
    expect(listed(run)).toEqual(listed(predicted));
    expect(kubectl('get nodes --no-headers').match(/ Ready /g)).toHaveLength(2);
  });

  it('have nothing left to do, and nothing moves', async () => {
    const seen = () => Promise.all((['mn01', 'wn01'] as const).map(takeSnapshot));
    const stood = await seen();
    expect(changed(site(...pair, ...before))).toEqual([]);
    expect((await seen()).flatMap((after, i) => compareSnapshots(stood[i] ?? {}, after))).toEqual([]);
  });

  it('have nothing left to do either for somebody who logs in without root', () => {
    const run = site(...labInventory('pair-sudo'), ...before);
    expect(run).toMatchObject({ code: 0, failures: [] });
    expect(changed(run)).toEqual([]);
  });

  // Those with dnf have a drill of their own: rhel.test.ts.
  it.skipIf(systems === 'el9')('are mended, as --check had told, when one thing of each role is damaged', () => {
    const done = oneOfEachRole(['mn01', 'wn01']);
    for (const { host, by } of done) on(host, by);
    const check = site(...pair, ...before, '--check');
    const run = site(...pair, ...before);
    process.stdout.write(`${done.length} damages, ${changed(run).length} changes\n`);
    expect.soft(check.failures).toEqual([]);
    expect.soft(run.failures).toEqual([]);
    expect.soft(untruths(told(check), changed(run))).toEqual([]);
    expect.soft(done.filter(({ found }) => !changed(check).some((line) => line.startsWith(found)))).toEqual([]);
    expect(changed(site(...pair, ...before))).toEqual([]);
  });

  it.runIf(systems === 'el9')('stay a cluster when firewalld runs', () => {
    const run = site(...pair, ...before, '-e', 'firewall=rules');
    expect(run.failures).toEqual([]);
    expect(on('wn01', 'firewall-cmd --state 2>&1')).toBe('running');
  });

  it('are upgraded, though a lone API server cannot be taken out of service', () => {
    const run = playbook('playbooks/upgrade.ts', ...pair);
    expect(run.failures).toEqual([]);
    expect(kubectl('get nodes --no-headers').split(` v${kubernetes.own}`)).toHaveLength(3);
  });
});

it('the lab is as it was', () => {
  vi.unstubAllEnvs();
  lab('reset', ...hostNames);
  expect(site()).toMatchObject({ code: 0, failures: [] });
});
