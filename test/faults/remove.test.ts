import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { asked, beginAsking } from '../e2e/bystanders.ts';
import { kubectl, members, nodes, remove, removeKilled, until, whileLeaving } from '../e2e/leaving.ts';
import { changed, lab, labInventory, on, site } from '../e2e/site.ts';
import { statusNow } from '../e2e/status.ts';
import { type HostName, hostNames, hosts, network, pauseImage } from '../lab/layout.ts';

const without = (name: HostName): readonly string[] => hostNames.filter((each) => each !== name);
const well = { code: 0, failures: [] };
const holders = (): readonly string[] =>
  hostNames.filter((name) => on(name, 'ip -o addr').includes(` ${network.vip}/`));

/** Pods that were spread over other hosts may be missed for a while; then there is nothing to do. */
const settles = (names: readonly HostName[]): Promise<void> =>
  until('site.ts has nothing to do', 300, () => {
    const run = names.length === 0 ? site() : whileLeaving(names, 'site');
    return run.code === 0 && changed(run).length === 0;
  });

describe('a worker with a workload behind a budget', () => {
  const shop = `create deployment shop --image=${pauseImage} --replicas=2`;
  beforeAll(async () => {
    kubectl(shop);
    kubectl('create poddisruptionbudget shop --selector=app=shop --min-available=2');
    await until(
      'the shop is open',
      120,
      () => kubectl('get deployment shop -o jsonpath={.status.readyReplicas}') === '2',
    );
  });
  afterAll(() => {
    kubectl('delete deployment,poddisruptionbudget shop --ignore-not-found');
  });

  const cordoned = (): string =>
    kubectl('get node wn02 -o jsonpath={.spec.unschedulable}{.metadata.annotations.konverge/cordoned}');

  it('stays, takes pods again, and pod and budget are named, when the budget never allows it', () => {
    const run = remove(['wn02'], '--wait', '15');
    expect(run.code).toBe(2);
    expect(run.failures[0]?.error.message).toMatch(/default\/shop-\S+ \(held by PodDisruptionBudget default\/shop\)/);
    expect(cordoned()).toBe('');
  });

  it('is not touched while it has a pod that nothing would make anew', () => {
    const spec = JSON.stringify({ spec: { nodeName: 'wn02' } });
    kubectl(`run alone --image=${pauseImage} --restart=Never --overrides='${spec}'`);
    for (const words of [['--check'], []]) {
      const run = remove(['wn02'], ...words);
      expect(run.code).toBe(2);
      expect(run.failures[0]?.error.message).toContain('default/alone');
    }
    expect(cordoned()).toBe('');
    kubectl('delete pod alone --now');
  });

  it('leaves once the budget allows it, exactly as --check had said, and joins again', async () => {
    kubectl('delete poddisruptionbudget shop');
    kubectl('create poddisruptionbudget shop --selector=app=shop --min-available=1');
    await until(
      'the budget allows one',
      60,
      () => kubectl('get poddisruptionbudget shop -o jsonpath={.status.disruptionsAllowed}') === '1',
    );
    const predicted = remove(['wn02'], '--check');
    expect(predicted).toMatchObject(well);
    expect(nodes()).toEqual(hostNames);
    const run = remove(['wn02']);
    expect(run).toMatchObject(well);
    expect(changed(run)).toEqual(changed(predicted));
    expect(nodes()).toEqual(without('wn02'));
    expect(changed(remove(['wn02']))).toEqual([]);
    await settles(['wn02']);
    expect(site()).toMatchObject(well);
    expect(nodes()).toEqual(hostNames);
    await settles([]);
  });
});

describe.each<[string, HostName, HostName, number]>([
  ['a control plane, though the run is killed five times', 'mn03', 'mn02', 5],
  ['the one that made the cluster', 'mn01', 'mn02', 0],
])('%s', (_what, name, via, kills) => {
  it('leaves, and joins again', async () => {
    if (kills > 0) await removeKilled([name], kills);
    expect(remove([name])).toMatchObject(well);
    expect(nodes(via)).toEqual(without(name));
    expect(members(via)).toEqual(['mn01', 'mn02', 'mn03'].filter((each) => each !== name));
    expect(holders()).toHaveLength(1);
    await settles([name]);
    expect(site()).toMatchObject(well);
    expect(members(via)).toEqual(['mn01', 'mn02', 'mn03']);
    await settles([]);
  });
});

describe('a control plane that is off', () => {
  it('is removed without being asked, the one that made the cluster too; on again it is named, harms nobody, and is cleared', async () => {
    const left = ['mn02', 'mn03'];
    lab('stop', 'mn01');
    await until('its Node is not Ready', 120, () => !/^mn01 +Ready/m.test(kubectl('get nodes')));
    const run = remove(['mn01']);
    expect(run).toMatchObject(well);
    expect(run.stdout).toContain('keep it off');
    expect([nodes(), members()]).toEqual([without('mn01'), left]);
    expect(kubectl('-n kube-public get configmap cluster-info -o yaml')).not.toContain(hosts.mn01.address);
    await settles(['mn01']);
    lab('start', 'mn01');
    await until('status.ts names it', 180, () =>
      statusNow(...labInventory('leaving')).findings.some((finding) => finding.includes('Node mn01 is')),
    );
    // It claims the VIP too, and its haproxy still leads to API servers that live.
    beginAsking();
    await sleep(10_000);
    expect(asked().failed).toEqual([]);
    expect(remove(['mn01'])).toMatchObject(well);
    expect([nodes(), members(), holders().length]).toEqual([without('mn01'), left, 1]);
    expect(site()).toMatchObject(well);
    expect(members()).toEqual(['mn01', 'mn02', 'mn03']);
    await settles([]);
  });

  it('forbids that a healthy one leaves: etcd would lose its quorum', async () => {
    lab('stop', 'mn03');
    await until('its Node is not Ready', 120, () => !/^mn03 +Ready/m.test(kubectl('get nodes')));
    const run = remove(['mn01']);
    expect(run.code).not.toBe(0);
    expect(run.failures.map(({ error }) => error.message).join()).toContain('etcd would lose its quorum without mn01');
    expect(members()).toEqual(['mn01', 'mn02', 'mn03']);
    lab('start', 'mn03');
    await until('site.ts is well', 300, () => site().code === 0);
    await settles([]);
  });
});
