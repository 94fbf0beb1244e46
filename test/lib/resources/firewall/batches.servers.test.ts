// Rules that share a round trip must give what single applies give, with the real ufw and firewalld.

import * as fc from 'fast-check';
import { expect, test, vi } from 'vitest';
import type { Session } from '../../../../lib/connection/session.ts';
import { createProbeCache } from '../../../../lib/engine/prefetch/probe-cache.ts';
import { preparePlays } from '../../../../lib/engine/prepare.ts';
import { runPlays } from '../../../../lib/engine/schedule.ts';
import {
  type AnyResource,
  command,
  firewallRule,
  firewallRuleAbsent,
  onChange,
  play,
  type Script,
  sh,
  tasks,
} from '../../../../lib/index.ts';
import { hostSet } from '../../../../lib/inventory/cluster.ts';
import { fakeFacts, host as hostView } from '../../../../lib/testing/hosts.ts';
import { createTestRecords } from '../../../../lib/testing/test-records.ts';
import { seed } from '../../../fuzz/property.ts';
import { ensureCounting, openSession, withRunSequence } from '../batched-host.ts';
import type { Machine } from '../machine.ts';
import { client, firewalldMachine, server, stranger, ufwMachine } from './hosts.ts';

vi.setConfig({ testTimeout: 600_000 });

const connect = (host: Machine): Promise<Session> =>
  openSession({ ...host.environment, env: { SSH_CONNECTION: `${client} 50000 ${server} 22` } });

/** Runs the resources one by one and in batches, each after `reset`, and expects the same events and the same end. */
async function compare(host: Machine, resources: readonly AnyResource[], reset: Script, observe: Script) {
  const session = await connect(host);
  const run = async (isBatched: boolean) => {
    await host.sh(reset);
    return { ...(await ensureCounting(session, resources, isBatched)), end: await host.sh(observe) };
  };
  const [single, batched] = [await run(false), await run(true)];
  expect({ ...batched, trips: 0 }).toEqual({ ...single, trips: 0 });
  return batched;
}

/** An inactive ufw is twice as fast, and writes the same files. */
async function ufwWith(setup: Script, isActive = false) {
  const host = await ufwMachine({ isActive });
  await host.sh(sh`mount --bind /dev/null /usr/bin/firewall-cmd
${setup}
cp /etc/ufw/user*.rules /srv`);
  const reset = sh`cp /srv/user*.rules /etc/ufw; rm -rf /var/lib/konverge; ${isActive ? sh`ufw reload` : sh`:`}`;
  const observe = sh`cat /etc/ufw/user*.rules; iptables -S ufw-user-input 2>&1 || :`;
  return { host, reset, compare: (resources: readonly AnyResource[]) => compare(host, resources, reset, observe) };
}

const allow = (...ports: number[]) => ports.map((port) => firewallRule(`${port}/tcp`));

const generatedRule = fc
  .record({
    port: fc.constantFrom('22/tcp', '25/tcp', '53/udp', '80/tcp', '81/tcp', '80-90/tcp', '443/tcp', '8000/tcp'),
    from: fc.constantFrom(undefined, undefined, client, stranger, '10.77.0.0/24', '192.0.2.0/24', 'fd00::/64'),
    action: fc.constantFrom('allow', 'allow', 'deny', 'reject', 'limit', 'absent'),
  })
  // Such a rule is refused before the first change.
  .filter(({ port, action }) => port !== '22/tcp' || !['deny', 'reject'].includes(action));

const lists = await fc.sample(
  fc.uniqueArray(generatedRule, { minLength: 12, maxLength: 12, selector: ({ port, from }) => `${port} ${from}` }),
  { seed, numRuns: Math.ceil(Number(process.env['KONVERGE_RUNS'] ?? 100) / 50) },
);

test.each(lists.map((list, i) => [i, list] as const))(`ufw: generated list %i of seed ${seed}`, async (_i, list) => {
  const ufw = await ufwWith(sh`ufw allow from ${stranger}; ufw allow 80:8000/tcp; ufw deny 8000/tcp; ufw limit 25/tcp`);
  const resources = list.map(({ port, from, action }) => {
    if (action === 'absent') return firewallRuleAbsent(port, { from });
    return firewallRule(port, action === 'limit' ? { from, limit: true } : { from, action });
  });
  const { events } = await ufw.compare(resources);
  expect(events).toContainEqual(expect.objectContaining({ status: 'changed' }));
});

test('ufw inserts a rule at the position that the earlier rules have left', async () => {
  const ufw = await ufwWith(sh`ufw allow from ${client}; ufw allow 8000; ufw allow 25; ufw deny 8000/tcp`, true);
  const deny = (port: number) => firewallRule(`${port}/tcp`, { action: 'deny' });
  const { end, trips } = await ufw.compare([deny(1), deny(2), deny(8000), ...allow(3, 4)]);
  expect(end.match(/(?<=^### tuple ### )\w+ \w+ \w+(?= 0\.)/gm)).toEqual([
    'deny tcp 2',
    'deny tcp 1',
    'allow tcp 22',
    'allow any any',
    'deny tcp 8000',
    'allow any 8000',
    'allow any 25',
    'allow tcp 3',
    'allow tcp 4',
  ]);
  expect(trips).toBe(5);
});

test('ufw keeps the last rule that admits the login, whichever earlier resource has removed the other', async () => {
  const ufw = await ufwWith(sh`ufw allow from ${client} to any port 22 proto tcp`);
  const byCommand = command('delete', {
    run: sh`ufw delete allow from ${client} to any port 22 proto tcp`,
    unless: sh`! grep -qF ${client} /etc/ufw/user.rules`,
  });
  for (const removal of [[firewallRuleAbsent('22/tcp', { from: client })], [byCommand]]) {
    const { events, end } = await ufw.compare([...removal, ...allow(1), firewallRuleAbsent('22/tcp'), ...allow(2)]);
    expect(events.at(-1)).toMatchObject({ code: 'Refused', message: expect.stringContaining('would lock out') });
    expect(end).toContain('allow tcp 22 0.0.0.0/0 any 0.0.0.0/0');
  }
});

test('ufw ends the batch at a rule that it refuses', async () => {
  const ufw = await ufwWith(sh`echo IPV6=no >>/etc/default/ufw`);
  const { events, end } = await ufw.compare([...allow(1), firewallRule('2/tcp', { from: 'fd00::1' }), ...allow(3)]);
  expect(events.at(-1)).toMatchObject({ code: 'CommandFailed', said: expect.stringContaining('IPv6') });
  expect(end).not.toContain('allow tcp 3 ');
});

test('100 rules take few round trips, also if an earlier resource installs ufw', async () => {
  const { host } = await ufwWith(sh`:`);
  // A stub that only appends the tuple, because the real program takes 16 seconds for these rules.
  await host.put(
    '/srv/ufw',
    '#!/bin/sh\necho "### tuple ### $1 $9 $7 0.0.0.0/0 any $3 in" >>/etc/ufw/user.rules\n',
    0o755,
  );
  await host.sh(sh`mount --bind /dev/null /usr/sbin/ufw`);
  const install = command('install', {
    run: sh`mount --bind /srv/ufw /usr/sbin/ufw`,
    unless: sh`[ -x /usr/sbin/ufw ]`,
  });
  const rules = Array.from({ length: 100 }, (_, i) => firewallRule('5432/tcp', { from: `10.1.${i}.0/24` }));

  const { trips } = await ensureCounting(await connect(host), [install, ...rules], true);
  expect(await host.sh(sh`grep -c 'tuple ### allow tcp 5432 ' /etc/ufw/user.rules`)).toBe('100');
  expect(trips).toBe(5);
});

test('firewalld splits and joins ranges as the earlier rules have left them', async () => {
  const host = await firewalldMachine();
  const reset = sh`rm -f /etc/firewalld/zones/*; firewall-offline-cmd --add-port=100-200/tcp; firewall-cmd --reload`;
  const observe = sh`firewall-cmd --list-all; cat /etc/firewalld/zones/public.xml`;
  const rules = [
    ...allow(1),
    firewallRule('2/tcp', { from: stranger, action: 'deny' }),
    firewallRuleAbsent('110/tcp'),
    firewallRule('150/tcp', { from: client }),
    firewallRule('190-210/tcp'),
  ];
  const { end, trips } = await compare(host, rules, reset, observe);
  expect(end).toMatch(/ports: .*111-210\/tcp/);
  expect(trips).toBe(5);
});

test('after a kill within a batch, the next run adds the other rules and runs the handler, and all are recorded', async () => {
  const { host, reset } = await ufwWith(sh`:`);
  const session = await connect(host);
  const view = hostView('web1', server);
  const rules = allow(1, 2, 3);
  const handlers = rules.map((rule) => onChange(rule.id, { of: [rule], run: sh`echo ${rule.id} >>/srv/handled` }));

  async function run(used: Session, track: ReturnType<typeof createTestRecords>, resources: readonly AnyResource[]) {
    const errors: unknown[] = [];
    const connected = {
      host: { ...view, ssh: {}, become: { method: 'none' }, local: false },
      session: used,
      facts: fakeFacts(view, 'debian'),
    };
    const declarations = track('site', false, () => {});
    const role = tasks('test', ({ ensure }) => ensure(...resources));
    await runPlays(
      {
        check: false,
        inventory: [view],
        failedHosts: new Set(),
        pool: { open: async () => connected, sessions: () => [], close: async () => {} },
        probeCache: createProbeCache(),
        history: new Map(),
        forks: 1,
        abandoned: new AbortController().signal,
        declarations,
        emit() {},
        fail: (_host, _play, error) => void errors.push(error),
        throwIfInterrupted() {},
        skip() {},
      },
      await preparePlays([play('test', hostSet([view]), [role])], [view]),
    );
    return errors.length > 0 ? 'failed' : (await declarations.finish(connected, true))?.undeclared;
  }

  for (const share of await fc.sample(fc.noBias(fc.integer({ min: 1, max: 99 })), { seed, numRuns: 3 })) {
    await host.sh(sh`${reset}; rm -f /srv/handled`);
    const track = createTestRecords();
    const killed = withRunSequence(session, async (steps) => {
      await session.runSequence?.(steps.slice(0, Math.ceil((steps.length * share) / 100)), []);
      throw new Error('killed');
    });
    expect(await run(killed, track, [...rules, ...handlers])).toBe('failed');
    expect(await run(session, track, [...rules, ...handlers])).toEqual([]);

    expect(await host.sh(sh`cat /srv/handled`)).toBe('1/tcp\n2/tcp\n3/tcp');
    // An item that konverge has not created would have a reason to keep it.
    const undeclared = await run(session, track, []);
    expect(undeclared).toMatchObject(rules.map(({ id }) => ({ name: id })));
    expect(undeclared).not.toContainEqual(expect.objectContaining({ keepReason: expect.any(String) }));
  }
});
