import { expectTypeOf, test } from 'vitest';
import { z } from 'zod';
import { checkCluster } from '../../cluster/checks/index.ts';
import { clusterVars } from '../../cluster/vars.ts';
import type { inventory } from '../../hosts.ts';
import type { Secret } from '../../lib/core/secret.ts';
import { createCluster, firstHost } from '../../lib/inventory/cluster.ts';
import { defineInventory, groupVars, hostVars } from '../../lib/inventory/define.ts';
import type { LoadedInventory } from '../../lib/inventory/load.ts';
import { secretString } from '../../lib/inventory/secret-schema.ts';
import type { HostView } from '../../lib/inventory/types.ts';
import { type GroupsOf, play, playbook, type VarsOf } from '../../lib/play/play.ts';
import type { Role } from '../../lib/play/role.ts';

const vars = groupVars('group_vars', z.strictObject({ level: z.string(), pass: secretString().optional() }));

test('group and var types are inferred from the definition', () => {
  const defined = defineInventory({
    vars,
    hosts: { a: { address: '1', vars: { level: 'x', pass: 'p' } }, b: { address: '2', ssh: { port: 2222 } } },
    groups: { one: ['a', 'b'], two: [] },
  });
  expectTypeOf<GroupsOf<typeof defined>>().toEqualTypeOf<'one' | 'two'>();
  expectTypeOf<VarsOf<typeof defined>>().toEqualTypeOf<{ level: string; pass?: Secret<string> | undefined }>();
});

test('a group with an unknown host does not compile', () => {
  defineInventory({
    vars,
    hosts: { a: { address: '1' } },
    // @ts-expect-error no host is named 'aa'
    groups: { one: ['aa'] },
  });
});

test('invalid host fields do not compile', () => {
  defineInventory({
    vars,
    hosts: {
      // @ts-expect-error misspelt
      a: { adress: '1' },
      // @ts-expect-error a port is a number
      b: { address: '1', ssh: { port: '22' } },
      // @ts-expect-error a var of the wrong type
      c: { address: '1', vars: { level: 3 } },
      // @ts-expect-error unknown field
      d: { address: '1', shh: {} },
    },
    groups: {},
  });
});

test('a check for different vars does not compile', () => {
  groupVars('group_vars', clusterVars, checkCluster);
  // @ts-expect-error these are not the vars of a cluster
  groupVars('group_vars', z.strictObject({ level: z.string() }), checkCluster);
});

test('cluster.group accepts only the defined groups', () => {
  const use = (loaded: LoadedInventory<'one', { level: string }>) => {
    createCluster(loaded).group('one').first.hosts[0]?.vars.level.toUpperCase();
    // @ts-expect-error no such group
    createCluster(loaded).group('onee');
    // @ts-expect-error at least one group is required
    createCluster(loaded).group();
  };
  expectTypeOf(use).toBeFunction();
});

test('the example inventory has typed groups and vars', () => {
  expectTypeOf<GroupsOf<typeof inventory>>().toEqualTypeOf<'controlPlane' | 'workers'>();
  playbook<typeof inventory>('x', ({ group, all }) => {
    expectTypeOf(group('controlPlane').hosts[0]?.vars.haproxy.maxConnections).toEqualTypeOf<number | undefined>();
    // @ts-expect-error no such var
    expectTypeOf(all.hosts[0]?.vars.haproxi).toBeAny();
    // @ts-expect-error no such group
    group('workerz');
    return [];
  });
});

test('only the optional groups that the playbook declares are accepted', () => {
  playbook<typeof inventory, 'etcd'>(
    'x',
    ({ group }) => {
      expectTypeOf(group('etcd', 'workers').hosts[0]?.vars.etcd.quota).toEqualTypeOf<number | undefined>();
      // @ts-expect-error no such group
      group('etdc');
      return [];
    },
    { optional: ['etcd'] },
  );
  playbook<typeof inventory>('x', ({ group }) => {
    // @ts-expect-error not in this inventory, and the playbook does not name it
    group('etcd');
    return [];
  });
  // @ts-expect-error differs from the type argument
  playbook<typeof inventory, 'etcd'>('x', () => [], { optional: ['etdc'] });
});

const nginx = z.strictObject({ port: z.int().default(80) });
const perGroup = groupVars('group_vars', {
  all: z.strictObject({ level: z.string() }),
  web: z.strictObject({ nginx }),
  api: z.strictObject({ nginx, token: secretString() }),
  db: z.strictObject({ postgres: z.strictObject({ version: z.int() }) }),
  prod: z.strictObject({ pager: z.string() }),
  everywhere: z.strictObject({ owner: z.string() }),
});
const fleet = defineInventory({
  vars: perGroup,
  hosts: {
    web1: { address: '1', vars: { nginx: { port: 81 } } },
    // @ts-expect-error a group's var of the wrong type
    db1: { address: '2', vars: { postgres: { version: '16' } } },
  },
  groups: { web: ['web1'], api: [], db: ['db1'], spare: [], prod: ['web', 'db1'], everywhere: ['prod'] },
});
declare const server: Role<typeof nginx>;

test('a group has the vars of all hosts, its own, and those of the groups that contain it', () => {
  playbook<typeof fleet>('x', ({ group, all }) => {
    const { vars: web } = firstHost(group('web'));
    expectTypeOf([web.level, web.pager, web.owner]).toEqualTypeOf<string[]>();
    expectTypeOf(web.nginx.port).toEqualTypeOf<number>();
    expectTypeOf(firstHost(group('web', 'api').rest).vars.nginx.port).toEqualTypeOf<number>();
    expectTypeOf(firstHost(group('spare')).vars).toEqualTypeOf<{ level: string }>();
    // @ts-expect-error only api has it
    expectTypeOf(firstHost(group('web', 'api')).vars.token).toBeAny();
    // @ts-expect-error not every host has it
    expectTypeOf(firstHost(all).vars.nginx).toBeAny();
    // @ts-expect-error prod lists a host of db, but not the group
    expectTypeOf(firstHost(group('db')).vars.pager).toBeAny();
    // @ts-expect-error a parent does not have the vars of its children
    expectTypeOf(firstHost(group('prod')).vars.nginx).toBeAny();
    const { version } = firstHost(group('db')).vars.postgres;
    return [
      play('x', group('web'), [server.for((host) => host.vars.nginx), server({ port: version })]),
      // @ts-expect-error db has no such var
      play('y', group('db'), [server.for((host) => host.vars.nginx)]),
    ];
  });
});

test('hostVars gives the type of the schema', () => {
  const read = (host: HostView) => hostVars(host, z.object({ nginx }));
  expectTypeOf(read).returns.toEqualTypeOf<{ nginx: { port: number } }>();
});
