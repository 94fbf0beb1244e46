import { describe, expect, test } from 'vitest';
import type { HostState, RunningDefault } from '../../../cluster/core/running-defaults.ts';
import { type HostProtections, protectionsDefault } from '../../../cluster/features/host/protections.ts';
import { buildPreflightRequirements } from '../../../cluster/features/preflight.ts';
import { outsideHostsDefault } from '../../../cluster/features/topology/outside-hosts.ts';
import { clusterVars } from '../../../cluster/vars.ts';
import { host } from '../../../entries/testing.ts';
import { parseReport } from '../../../kube/host/report.ts';
import { checkProtections } from '../../../roles/preflight/protections.ts';
import { preflightVars } from '../../../roles/preflight/vars.ts';

const createHost = (name: string, vars: object, ...groups: string[]) => ({
  ...host(name, '192.0.2.9', ...groups),
  vars: clusterVars.parse({ versions: { kubernetes: '1.36.4' }, ...vars }),
});

type Observed<Fact> = readonly [state: HostState, fact: Fact | undefined];

/** Returns the decision for a host with these groups, beside control-plane nodes. */
function decide<Fact>(
  entry: RunningDefault<Fact>,
  [state, fact]: Observed<Fact>,
  { others, vars = {}, groups }: { others: readonly Observed<Fact>[]; vars?: object; groups: string[] },
) {
  const own = { host: createHost('own', vars, ...groups), state, fact };
  const rest = others.map((other, i) => ({
    host: createHost(`cp${i}`, vars, 'controlPlane'),
    state: other[0],
    fact: other[1],
  }));
  return entry.decide({ hosts: [...rest, own] })(own);
}

describe('an unset firewall and selinux', () => {
  const debian: HostProtections = { firewalld: 'absent', isUfwActive: false, selinux: 'absent', hasOwnRules: false };
  const rhel: HostProtections = { ...debian, firewalld: 'on', selinux: 'enforcing' };
  const opened: HostProtections = { ...debian, firewalld: 'off', selinux: 'permissive' };
  const ruled: HostProtections = { ...rhel, selinux: 'permissive', hasOwnRules: true };
  const rules = { firewall: 'rules' };

  test.each<[string, Observed<HostProtections>, HostProtections[], object | undefined, object?]>([
    ['a new host without either', ['new', debian], [], undefined],
    ['a new cluster with firewalld', ['new', rhel], [], rules],
    ['a new host with ufw', ['new', { ...rhel, isUfwActive: true }], [], undefined],
    ['a plugin with unknown ports', ['new', rhel], [], undefined, { network: { plugin: 'none' } }],
    ['a member that has both off', ['member', opened], [opened], undefined],
    ['a member with its rules', ['member', ruled], [ruled], rules],
    ['a member on which somebody turned both on', ['member', rhel], [opened], undefined],
    ['a node that joins open members', ['new', rhel], [opened, debian], { firewall: 'off', selinux: 'permissive' }],
    ['a node that joins members without either', ['new', rhel], [debian], rules],
    ['a node that joins members that differ', ['new', rhel], [opened, rhel], rules],
    ['a node with rules after its reset', ['new', ruled], [opened], rules],
    ['an unreachable host', ['unreachable', undefined], [opened], undefined],
    ['set vars', ['new', rhel], [opened], undefined, { firewall: 'unmanaged', selinux: 'enforcing' }],
  ])('%s', (_, own, members, expected, vars = {}) => {
    const others = [...members.map((fact): Observed<HostProtections> => ['member', fact]), ['new', debian] as const];
    expect(decide(protectionsDefault, own, { others, vars, groups: ['workers'] })).toEqual(expected);
  });

  test('a host that never joins does not follow the members', () => {
    expect(decide(protectionsDefault, ['new', rhel], { others: [['member', opened]], groups: [] })).toEqual(rules);
  });

  test.each([
    ['firewalld-unit off\nselinux permissive\nnew yes', {}, []],
    ['selinux enforcing', {}, []],
    ['selinux enforcing\nnew yes', {}, ['`selinux: permissive`']],
    ['ufw-rules loaded\nnew yes', {}, ['`firewall: unmanaged`']],
    ['firewalld-unit on', {}, ['`firewall: rules`']],
    ['ufw-rules loaded\nselinux enforcing\nnew yes', { firewall: 'off', selinux: 'enforcing' }, []],
  ])('preflight, for %j and the vars %j, names %j', (output, vars, lines) => {
    const requirements = preflightVars.shape.requirements.parse(
      buildPreflightRequirements(createHost('own', vars, 'workers')),
    );
    expect(checkProtections(parseReport(output), requirements).map(({ fix }) => fix)).toEqual(
      lines.map((line) => expect.stringContaining(line)),
    );
  });
});

describe('an unset nonClusterHosts', () => {
  const ignore = { nonClusterHosts: 'ignore' };
  const allow = ['192.0.2.0/24'];

  test.each<[string, Observed<boolean>, object | undefined, object?]>([
    ['leaves a new host alone', ['new', false], ignore],
    ['keeps a host that was configured', ['new', true], undefined],
    ['keeps an unreachable host', ['unreachable', undefined], undefined],
    ['leaves a node in no group to the guard', ['member', false], undefined],
    ['configures the time server', ['new', false], undefined, { chrony: { allow, servers: ['192.0.2.9'] } }],
    ['does not take every host for one', ['new', false], ignore, { chrony: { allow, servers: ['192.0.2.1'] } }],
  ])('%s', (_, own, expected, vars = {}) => {
    expect(decide(outsideHostsDefault, own, { others: [['member', undefined]], vars, groups: [] })).toEqual(expected);
  });

  test('reads only a host in no group, without the var', () => {
    const hosts = [createHost('a', {}), createHost('b', {}, 'etcd'), createHost('c', { nonClusterHosts: 'configure' })];
    expect(hosts.map((each) => outsideHostsDefault.probe(each) !== undefined)).toEqual([true, false, false]);
  });
});
