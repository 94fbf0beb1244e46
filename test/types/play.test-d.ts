import { test } from 'vitest';
import { z } from 'zod';
import type { HostSet, HostView, InventoryDefinition } from '../../lib/inventory/types.ts';
import { defineRole } from '../../lib/play/define-role.ts';
import { play, playbook } from '../../lib/play/play.ts';
import type { Role } from '../../lib/play/role.ts';

declare const chrony: Role<z.ZodObject<{ servers: z.ZodArray<z.ZodString> }>>;
declare const set: HostSet<{ ntp: string[] }>;
type I = InventoryDefinition<'controlPlane' | 'workers', { ntp: string[] }>;

test('steps and plays check their vars and groups', () => {
  play('x', set, [chrony.for((host) => ({ servers: host.vars.ntp })), chrony({ servers: [] })]);
  // @ts-expect-error unknown var
  play('x', set, [chrony.for((host) => ({ servers: host.vars.ntpp }))]);
  // @ts-expect-error wrong type
  chrony({ servers: 3 });
  playbook<I>('site', ({ group }) => [
    play('x', group('controlPlane', 'workers').rest, [chrony.for((host) => ({ servers: host.vars.ntp }))]),
    // @ts-expect-error unknown group
    play('x', group('workerz'), []),
  ]);
  const servers = (host: HostView<{ ntp: string[] }>) => ({ servers: host.vars.ntp });
  play('x', set, [
    chrony({ servers: [] }).when((host) => host.vars.ntp.length > 0),
    chrony.for(servers).when(({ vars }) => vars.ntp.length > 0),
    // @ts-expect-error unknown var
    chrony.for(servers).when(({ vars }) => vars.ntpp),
  ]);
});

test('a role needs an argument only if a var is required', () => {
  const run = async () => undefined;
  defineRole({ name: 'a', vars: z.object({ port: z.number().default(80) }), run })();
  // @ts-expect-error port is required
  defineRole({ name: 'b', vars: z.object({ port: z.number() }), run })();
});
