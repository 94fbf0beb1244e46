import { expect, test } from 'vitest';
import { stringify } from 'yaml';
import { isSecret } from '../../../lib/core/secret.ts';
import { createCluster } from '../../../lib/inventory/cluster.ts';
import { site } from '../../../playbooks/site.ts';
import { loadFixture } from '../../support/inventory.ts';
import { inventories } from '../inventories.ts';

/** `role · hosts`, then what it is told there, a line each: what site.ts makes of the vars of an inventory. */
async function told(name: string): Promise<readonly string[]> {
  const loaded = await loadFixture(inventories[name]);
  // By role, in whichever play a host gets it.
  const roles = new Map<string, Map<string, string[]>>();
  for (const play of site.build(createCluster(loaded, ['etcd']))) {
    for (const step of play.steps) {
      const alike = roles.get(step.role) ?? new Map<string, string[]>();
      roles.set(step.role, alike);
      for (const host of play.hosts.filter((each) => step.isFor(each))) {
        const text = JSON.stringify(step.prepare(host, loaded.hosts).vars, (_, value) =>
          isSecret(value) ? '***' : value,
        );
        alike.set(text, [...(alike.get(text) ?? []), host.name]);
      }
    }
  }
  return [...roles].flatMap(([role, alike]) =>
    [...alike].flatMap(([text, hosts]) => {
      const body = stringify(JSON.parse(text), { lineWidth: 0 }).trimEnd().split('\n');
      return body.map((line) => `${role} · ${hosts.join(' ')} · ${line}`);
    }),
  );
}

test('what each role is told of the ordinary cluster', async () => {
  expect((await told('stacked')).join('\n')).toMatchSnapshot();
});

test.each(Object.keys(inventories).slice(1))('what is told otherwise with %s', async (name) => {
  const [usual, now] = [await told('stacked'), await told(name)];
  const more = now.filter((line) => !usual.includes(line)).map((line) => `+ ${line}`);
  const less = usual.filter((line) => !now.includes(line)).map((line) => `- ${line}`);
  expect([...less, ...more].join('\n')).toMatchSnapshot();
});
