import { expect, it } from 'vitest';
import { kubectl, members, nodes, remove, until } from '../e2e/leaving.ts';
import { changed, lab, on, site } from '../e2e/site.ts';
import { groups, type HostName, hostNames, hosts } from '../lab/layout.ts';

/** Each control plane leaves, running and switched off, and comes back under its name: three times over. */

const well = { code: 0, failures: [] };
const each = [1, 2, 3].flatMap((round) =>
  groups.controlPlane.flatMap((name) =>
    (['running', 'switched off'] as const).map((state) => ({ round, name, state })),
  ),
);

/** What still leads to it on the other hosts, and in what new nodes read first. */
function traces(name: HostName, via: HostName): readonly string[] {
  const { address } = hosts[name];
  const found = hostNames
    .filter((other) => other !== name)
    .map((other) =>
      on(
        other,
        `grep -Fw ${address} /etc/hosts /etc/haproxy/haproxy.cfg /etc/keepalived/keepalived.conf 2>/dev/null || :`,
      ),
    );
  const info = kubectl('-n kube-public get configmap cluster-info -o yaml', via);
  return [...found, info.includes(address) ? info : ''].filter((trace) => trace !== '');
}

it.each(each)('round $round: $name, $state, leaves without a trace and comes back', async ({ name, state }) => {
  const others = groups.controlPlane.filter((other) => other !== name);
  const [via = name] = others;
  if (state === 'switched off') {
    lab('stop', name);
    await until(
      'its Node is not Ready',
      120,
      () => !new RegExp(`^${name} +Ready`, 'm').test(kubectl('get nodes', via)),
    );
  }
  expect(remove([name])).toMatchObject(well);
  expect(members(via)).toEqual(others);
  expect(nodes(via)).toEqual(hostNames.filter((other) => other !== name));
  expect(traces(name, via)).toEqual([]);
  // A machine that died is replaced by a new one.
  if (state === 'switched off') lab('reset', name);
  expect(site()).toMatchObject(well);
  expect(members(via)).toEqual(groups.controlPlane);
  expect(nodes(via)).toEqual(hostNames);
});

it('site.ts has nothing to do', async () => {
  await until('nothing to do', 300, () => changed(site()).length === 0);
  expect(changed(site())).toEqual([]);
});
