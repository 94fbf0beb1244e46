import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { asKonvergeError } from '../../lib/core/errors.ts';
import { createCluster } from '../../lib/inventory/cluster.ts';
import type { HostView } from '../../lib/inventory/types.ts';
import type { Step } from '../../lib/play/role.ts';
import { fakeHosts } from '../../lib/testing/index.ts';
import { backups } from '../../playbooks/backup.ts';
import { defrag } from '../../playbooks/defrag.ts';
import { remove } from '../../playbooks/remove.ts';
import { renew } from '../../playbooks/renew.ts';
import { reset } from '../../playbooks/reset.ts';
import { site } from '../../playbooks/site.ts';
import { upgrade } from '../../playbooks/upgrade.ts';
import { verify } from '../../roles/verify/index.ts';
import { inventories } from '../cluster/inventories.ts';
import { fiveHosts, type InventoryFixture, loadFixture } from '../support/inventory.ts';
import { assertProperty, hostileText } from './property.ts';

/** One host leaves, so that there is work for those that see to it. */
const leaving = { wn02: { address: '192.168.10.200', state: 'leaving' } } as const;
const external = inventories['external etcd'];

const given: Readonly<Record<string, InventoryFixture>> = {
  'a cluster': { hosts: { ...fiveHosts, ...leaving } },
  'a cluster with an etcd of its own': { ...external, hosts: { ...external?.hosts, ...leaving } },
};

const books = [
  site,
  backups,
  defrag,
  renew,
  upgrade,
  reset({ 'whole-cluster': true }),
  remove({ wait: 1, 'delete-alone': false }),
];

interface Work {
  readonly step: Step;
  readonly on: string;
}

/** Each role on the first host of each play that has it. */
async function workOf(name: string): Promise<{ readonly hosts: readonly HostView[]; readonly work: readonly Work[] }> {
  const loaded = await loadFixture(given[name]);
  const work = new Map<string, Work>();
  for (const play of books.flatMap((book) => book.build(createCluster(loaded, ['etcd'])))) {
    for (const step of play.steps) {
      const [first] = play.hosts.filter((host) => step.isFor(host));
      if (first !== undefined) work.set(`${step.role} ${first.name}`, { step, on: first.name });
    }
  }
  return { hosts: loaded.hosts, work: [...work.values()] };
}

/** What programs print that any script may call. */
const common = [
  '0 1 -1 17 NaN yes no true absent symlink {} [] null {"a": = apt dnf 1.29.6 v1.29.6 mn01 192.168.10.11'.split(' '),
  ['\t', ' ', '81a4 0 0 root:root', '41ed 0 0 root:root', 'LoadState=loaded', 'ActiveState=active', '--- file\nabsent'],
  ['{"members":[]}', '{"kind":"List","items":[{}]}', '#said 0\n\n#end', 'kubelet\t1\tinstalled\thold'],
  '-----BEGIN CERTIFICATE-----\nMIIB\n-----END CERTIFICATE-----',
].flat();

/** What a script says itself: an answer that is made of it is nearly right. */
const ownWords = (script: string): readonly string[] =>
  [...script.matchAll(/echo ([\w#' -]+)|printf '([^'%]+)|'(#?[a-z][\w#: ]*)'/g)].map((found) =>
    (found[1] ?? found[2] ?? found[3] ?? '').replaceAll("'", ''),
  );

const pick = fc.record({
  word: fc.nat(1e6),
  end: fc.constantFrom('\n', '\n', ' ', ''),
  odd: fc.option(hostileText(3)),
});
type Pick = typeof pick extends fc.Arbitrary<infer Each> ? Each : never;

/** Hosts that say something else each time, the same again for the same picks. */
function babbling(picks: readonly Pick[]): (host: string, script: string) => string {
  let at = 0;
  return (_, script) => {
    const words = [...common, ...ownWords(script), ...ownWords(script)];
    const length = 1 + ((picks[at % picks.length]?.word ?? 0) % 12);
    return Array.from({ length }, () => {
      const { word = 0, end = '', odd } = picks[at++ % picks.length] ?? {};
      return (odd ?? words[(word + at) % words.length] ?? '') + end;
    }).join('');
  };
}

test.each(Object.keys(given))('%s: whatever hosts answer, a role ends well or in words of its own', async (name) => {
  const { hosts, work } = await workOf(name);
  expect(work.length).toBeGreaterThan(30);
  for (const { step, on } of work) {
    // It looks again and again for minutes; below it has none.
    if (step.role !== 'verify') await endsInWords(hosts, { step, on });
  }
  const quick = verify({ version: '1.29.6', endpoint: '192.168.10.240', seconds: 0, stableSeconds: 0 });
  await endsInWords(hosts, { step: quick, on: 'mn01' });
});

async function endsInWords(hosts: readonly HostView[], { step, on }: Work): Promise<void> {
  await assertProperty(
    [fc.array(pick, { minLength: 1, maxLength: 40 })],
    async (picks) => {
      const says = babbling(picks);
      const code = await fakeHosts({ hosts, answer: says, reply: says })
        .run(step, on)
        .then(
          () => 'well',
          (error: unknown) => asKonvergeError(error).code,
        );
      expect([step.role, code]).not.toEqual([step.role, expect.stringMatching(/Unexpected|BadInput/)]);
    },
    20,
  );
}
