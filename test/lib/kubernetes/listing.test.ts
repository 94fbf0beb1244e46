import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { runBatched } from '../../../lib/connection/batch.ts';
import { type Script, sh } from '../../../lib/index.ts';
import { readRows, waitForNodesReady, waitForRollout, withSharedListing } from '../../../lib/kubernetes/internal.ts';
import { runOn, shells } from '../../support/resource-harness.ts';
import { stubCommands } from '../../support/stub-commands.ts';

const api = { address: '10.0.0.11', port: 6443 };

function question(kinds: readonly string[], rows: string, namespace = 'one'): Script {
  const listing = { api, namespace, kinds, rows };
  return withSharedListing(
    listing,
    sh`${readRows(listing)}
printf '[%s]' "$rows"`,
  );
}

/** Of jsonpath it knows the texts alone. */
const echoing = `for last; do :; done; printf %b "$(printf %s "\${last#jsonpath=}" | sed 's/{"//g; s/"}//g')"`;

describe.each(shells)('%s', (shell) => {
  async function asked(kubectl: string, questions: readonly Script[]) {
    const folder = await stubCommands({ kubectl: `echo "$7 $9" >>"\${0%/*}/calls"\n${kubectl}` });
    const results = await runBatched(questions, (all) =>
      Promise.all(all.map((each) => runOn(shell, each, { path: [folder] }))),
    );
    const calls = readFileSync(join(folder, 'calls'), 'utf8').trim().split('\n').toSorted();
    return {
      calls,
      answers: results.map(({ code, stdout, stderr }) => `${code} ${String(stdout)}${String(stderr)}`.trim()),
    };
  }

  test('one kubectl a namespace, each kind once, and each question has the answer that it has alone', async () => {
    const questions = [
      question(['nodes'], '{"a\\n\\nb\\n"}'),
      question(['nodes', 'pods'], ''),
      question(['pods'], '{"c"}'),
      question(['pods'], '{"d"}', 'two'),
    ];
    const answers = ['0 [a\n\nb]', '0 []', '0 [c]', '0 [d]'];
    expect(await asked(echoing, questions)).toEqual({ calls: ['one nodes,pods', 'two pods'], answers });
    const alone = await Promise.all(questions.map((each) => asked(echoing, [each])));
    expect(alone.flatMap((each) => each.answers)).toEqual(answers);
  });

  test('where the API is silent a gate is shut, and a question fails with the reason', async () => {
    const questions = [waitForNodesReady(1, api).probe.script, question(['pods'], '', 'kube-system')];
    expect((await asked('echo refused >&2; exit 1', questions)).answers).toEqual(['0 no', '1 refused']);
  });

  test.each([
    ['yes', 'a: Ready=True KubeletReady\\nb: Ready=True KubeletReady\\n'],
    ['no', 'a: Ready=True KubeletReady\\nb: Ready=Unknown NodeStatusUnknown\\n'],
    ['no', 'a: Ready= \\n'],
    ['no', ''],
  ])('every Node is Ready: %s (%s)', async (yes, rows) => {
    expect((await asked(`printf '${rows}'`, [waitForNodesReady(1, api).probe.script])).answers).toEqual([`0 ${yes}`]);
  });

  test('a workload that is not there is not rolled out', async () => {
    const { probe } = waitForRollout({ namespace: 'one', workloads: ['daemonset/a'], seconds: 1, fix: '' }, api);
    expect((await asked('echo Deployment/a,1,1,1,1,1', [probe.script])).answers).toEqual(['0 no']);
  });
});
