import { describe, expect, test } from 'vitest';
import { type AnyResource, sh } from '../../../lib/index.ts';
import { sandboxHost } from '../../support/sandbox-host.ts';
import { fixture } from './fixtures.ts';
import { appRole, webRole } from './handler-roles.ts';

async function hostWith(state: string) {
  const host = await sandboxHost();
  await host.shell(sh`rm -rf /var/lib/konverge; tar -C / -xzf ${fixture(`962a6bba/handler-${state}.tgz`)}
cp /etc/web/unit "$MEMORY/unit"; touch /etc/ready`);
  return host;
}

const withOtherProbe = (resource: AnyResource): AnyResource => ({
  ...resource,
  probe: { script: sh`: corrected; ${resource.probe.script}`, parse: (out) => resource.probe.parse(out) },
});

const pendingStates = [
  ['first', 1],
  ['pending', 2],
] as const;

describe.each([
  ['the same probes', undefined],
  ['other probes', withOtherProbe],
])('with %s', (_, adapt) => {
  test('nothing runs on a host that 962a6bba has converged', async () => {
    const host = await hostWith('finished');
    expect(await host.play([webRole(1, adapt), appRole('shop', 1), appRole('blog', 1)])).toEqual([]);
  });

  test.each(pendingStates)('each handler that 962a6bba left pending runs once (%s)', async (state, version) => {
    const host = await hostWith(state);
    const names = ['file', 'line', 'command', 'once', 'custom'];
    const handlers = [...names.flatMap((name) => [`onChange ${name}`, `service ${name}`]), 'service web'];
    expect(await host.run(webRole(version, adapt), true)).toEqual(handlers);
    expect(await host.run(webRole(version, adapt))).toEqual(handlers);
    expect(await host.run(webRole(version, adapt))).toEqual([]);
  });
});

test.each(pendingStates)('a handler stays pending if its namesake ran under 962a6bba (%s)', async (state, version) => {
  const host = await hostWith(state);
  for (const _ of [1, 2]) await host.play([appRole('blog', version), appRole('shop', version)]);
  expect(await host.log('ran')).toBe('shop\n');
});
