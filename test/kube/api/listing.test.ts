import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { readRows, withSharedListing } from '../../../kube/api/listing.ts';
import { waitForNodesReady, waitForRollout } from '../../../kube/api/waits.ts';
import { runBatched } from '../../../lib/connection/host-session.ts';
import { type Script, sh } from '../../../lib/index.ts';
import { runOn, shells } from '../../support/resource-harness.ts';
import { stubCommands } from '../../support/stub-commands.ts';

const api = { address: '10.0.0.11', port: 6443 };

function listingScript(kinds: readonly string[], rows: string, namespace = 'one'): Script {
  const listing = { api, namespace, kinds, rows };
  return withSharedListing(
    listing,
    sh`${readRows(listing)}
printf '[%s]' "$rows"`,
  );
}

/** A kubectl stub that prints only the string literals of its JSONPath template. */
const echoing = `for last; do :; done; printf %b "$(printf %s "\${last#jsonpath=}" | sed 's/{"//g; s/"}//g')"`;

describe.each(shells)('%s', (shell) => {
  async function runScripts(kubectl: string, scripts: readonly Script[]) {
    const dir = await stubCommands({ kubectl: `echo "$7 $9" >>"\${0%/*}/calls"\n${kubectl}` });
    const results = await runBatched(scripts, (all) =>
      Promise.all(all.map((item) => runOn(shell, item, { path: [dir] }))),
    );
    const calls = readFileSync(join(dir, 'calls'), 'utf8').trim().split('\n').toSorted();
    return {
      calls,
      outputs: results.map(({ code, stdout, stderr }) => `${code} ${String(stdout)}${String(stderr)}`.trim()),
    };
  }

  test('a batch runs one kubectl per namespace and returns the same output as separate runs', async () => {
    const scripts = [
      listingScript(['nodes'], '{"a\\n\\nb\\n"}'),
      listingScript(['nodes', 'pods'], ''),
      listingScript(['pods'], '{"c"}'),
      listingScript(['pods'], '{"d"}', 'two'),
    ];
    const outputs = ['0 [a\n\nb]', '0 []', '0 [c]', '0 [d]'];
    expect(await runScripts(echoing, scripts)).toEqual({ calls: ['one nodes,pods', 'two pods'], outputs });
    const unbatched = await Promise.all(scripts.map((item) => runScripts(echoing, [item])));
    expect(unbatched.flatMap((item) => item.outputs)).toEqual(outputs);
  });

  test('if the API is down, a wait is unsatisfied and a probe fails with the error', async () => {
    const scripts = [waitForNodesReady(1, api).probe.script, listingScript(['pods'], '', 'kube-system')];
    expect((await runScripts('echo refused >&2; exit 1', scripts)).outputs).toEqual(['0 no', '1 refused']);
  });

  test.each([
    ['yes', 'a: Ready=True KubeletReady\\nb: Ready=True KubeletReady\\n'],
    ['no', 'a: Ready=True KubeletReady\\nb: Ready=Unknown NodeStatusUnknown\\n'],
    ['no', 'a: Ready= \\n'],
    ['no', ''],
  ])('waitForNodesReady reports %s for %j', async (expected, rows) => {
    expect((await runScripts(`printf '${rows}'`, [waitForNodesReady(1, api).probe.script])).outputs).toEqual([
      `0 ${expected}`,
    ]);
  });

  test.each([
    ['yes', 'every pod is new and available', '1,1,1,1,1,1'],
    ['no', 'only its old pod is available', '2,2,1,1,1,2'],
    ['yes', 'it has no replicas', '2,2,0,,,'],
    ['no', 'it is still scaling to zero', '2,2,0,,1,1'],
  ])('a Deployment is rolled out (%s) if %s', async (expected, _, row) => {
    const { probe } = waitForRollout({ namespace: 'one', workloads: ['deployment/a'], seconds: 1, fix: '' }, api);
    expect((await runScripts(`echo Deployment/a,${row}`, [probe.script])).outputs).toEqual([`0 ${expected}`]);
  });

  test('a missing workload is not rolled out', async () => {
    const { probe } = waitForRollout({ namespace: 'one', workloads: ['daemonset/a'], seconds: 1, fix: '' }, api);
    expect((await runScripts('echo Deployment/a,1,1,1,1,1', [probe.script])).outputs).toEqual(['0 no']);
  });
});
