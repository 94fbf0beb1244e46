import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { fakeHosts } from '../../entries/testing.ts';
import { asKonvergeError } from '../../lib/core/errors.ts';
import { createCluster } from '../../lib/inventory/cluster.ts';
import type { HostView } from '../../lib/inventory/types.ts';
import type { Step } from '../../lib/play/role.ts';
import { backupPlaybook } from '../../playbooks/backup.ts';
import { defrag } from '../../playbooks/defrag.ts';
import { patch } from '../../playbooks/patch.ts';
import { remove } from '../../playbooks/remove.ts';
import { renew } from '../../playbooks/renew.ts';
import { reset } from '../../playbooks/reset.ts';
import { site } from '../../playbooks/site.ts';
import { upgrade } from '../../playbooks/upgrade.ts';
import { verify } from '../../roles/verify/index.ts';
import { inventories } from '../cluster/inventories.ts';
import { fiveHosts, type InventoryFixture, loadFixture } from '../support/inventory.ts';
import { assertProperty, hostileText } from './property.ts';

/** One host is leaving, so that the removal roles have work to do. */
const leaving = { wn02: { address: '192.168.10.200', state: 'leaving' } } as const;
const external = inventories['external etcd'];

const fixtures: Readonly<Record<string, InventoryFixture>> = {
  'a cluster': { hosts: { ...fiveHosts, ...leaving } },
  'a cluster with external etcd': { ...external, hosts: { ...external?.hosts, ...leaving } },
};

const playbooks = [
  site,
  backupPlaybook,
  defrag,
  patch,
  renew,
  upgrade,
  reset({ 'whole-cluster': true }),
  remove({ wait: 1, 'delete-unmanaged-pods': false }),
];

interface RoleRun {
  readonly step: Step;
  readonly on: string;
}

/** Pairs each role with the first host of each play that runs it. */
async function collectRoleRuns(
  name: string,
): Promise<{ readonly hosts: readonly HostView[]; readonly runs: readonly RoleRun[] }> {
  const loaded = await loadFixture(fixtures[name]);
  const runs = new Map<string, RoleRun>();
  for (const play of playbooks.flatMap((book) => book.build(createCluster(loaded, ['etcd'])))) {
    for (const step of play.steps) {
      const [first] = play.hosts.filter((host) => step.isFor(host));
      if (first !== undefined) runs.set(`${step.role} ${first.name}`, { step, on: first.name });
    }
  }
  return { hosts: loaded.hosts, runs: [...runs.values()] };
}

/** Typical output of the programs that scripts call. */
const common = [
  '0 1 -1 17 NaN yes no true absent symlink {} [] null {"a": = apt dnf 1.29.6 v1.29.6 mn01 192.168.10.11'.split(' '),
  ['\t', ' ', '81a4 0 0 root:root', '41ed 0 0 root:root', 'LoadState=loaded', 'ActiveState=active', '--- file\nabsent'],
  ['{"members":[]}', '{"kind":"List","items":[{}]}', '#said 0\n\n#end', 'kubelet\t1\tinstalled\thold'],
  '-----BEGIN CERTIFICATE-----\nMIIB\n-----END CERTIFICATE-----',
].flat();

/** Extracts the strings that a script prints, so that generated output is almost valid. */
const extractLiterals = (script: string): readonly string[] =>
  [...script.matchAll(/echo ([\w#' -]+)|printf '([^'%]+)|'(#?[a-z][\w#: ]*)'/g)].map((match) =>
    (match[1] ?? match[2] ?? match[3] ?? '').replaceAll("'", ''),
  );

const pick = fc.record({
  word: fc.nat(1e6),
  end: fc.constantFrom('\n', '\n', ' ', ''),
  noise: fc.option(hostileText(3)),
});
type Pick = typeof pick extends fc.Arbitrary<infer Each> ? Each : never;

/** Creates a responder whose output differs on each call but is deterministic for the same picks. */
function createResponder(picks: readonly Pick[]): (host: string, script: string) => string {
  let at = 0;
  return (_, script) => {
    const words = [...common, ...extractLiterals(script), ...extractLiterals(script)];
    const length = 1 + ((picks[at % picks.length]?.word ?? 0) % 12);
    return Array.from({ length }, () => {
      const { word = 0, end = '', noise } = picks[at++ % picks.length] ?? {};
      return (noise ?? words[(word + at) % words.length] ?? '') + end;
    }).join('');
  };
}

test.each(Object.keys(fixtures))(
  '%s: every role succeeds or fails with a specific error on any host output',
  async (name) => {
    const { hosts, runs } = await collectRoleRuns(name);
    expect(runs.length).toBeGreaterThan(30);
    for (const { step, on } of runs) {
      // verify retries for minutes, so it runs below with a timeout of zero.
      if (step.role !== 'verify') await expectNoCrash(hosts, { step, on });
    }
    const quick = verify({ version: '1.29.6', endpoint: '192.168.10.240', seconds: 0, stableSeconds: 0 });
    await expectNoCrash(hosts, { step: quick, on: 'mn01' });
  },
);

async function expectNoCrash(hosts: readonly HostView[], { step, on }: RoleRun): Promise<void> {
  await assertProperty(
    [fc.array(pick, { minLength: 1, maxLength: 40 })],
    async (picks) => {
      const respond = createResponder(picks);
      const code = await fakeHosts({ hosts, answer: respond, reply: respond })
        .run(step, on)
        .then(
          () => 'ok',
          (error: unknown) => asKonvergeError(error).code,
        );
      expect([step.role, code]).not.toEqual([step.role, expect.stringMatching(/Unexpected|BadInput/)]);
    },
    20,
  );
}
