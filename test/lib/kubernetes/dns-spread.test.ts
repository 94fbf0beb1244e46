import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { dnsSpread } from '../../../lib/kubernetes/internal.ts';
import { converge, shells } from '../../support/resource-harness.ts';
import { stubCommands } from '../../support/stub-commands.ts';

const api = { address: '10.0.0.11', port: 6443 };
const two = 'mn01|True|\nwn01|True|';
const together = 'coredns-a|mn01|\ncoredns-b|mn01|';

/** A kubectl that says this, remembers an annotation and writes down what it is to change. */
async function cluster(
  nodes: string,
  pods: string,
): Promise<{ readonly path: readonly string[]; readonly did: () => string }> {
  const folder = await stubCommands({
    kubectl: `here=\${0%/*}
case "$*" in
  *'get nodes'*) printf '%b\\n@@\\n' '${nodes.replaceAll('\n', '\\n')}'; cat "$here/tried" 2>/dev/null
    printf '\\n@@\\nkube-proxy|kube-proxy-a|wn01|\\n%b\\n' '${pods.replaceAll('coredns', 'kube-dns|coredns').replaceAll('\n', '\\n')}' ;;
  *' annotate '*) for last; do :; done; printf %s "\${last#*=}" >"$here/tried" ;;
  *' delete '*) for last; do :; done; echo "$last" >>"$here/deleted" ;;
  *) exit 9 ;;
esac`,
  });
  const did = (): string => {
    try {
      return readFileSync(join(folder, 'deleted'), 'utf8');
    } catch {
      return '';
    }
  };
  return { path: [folder], did };
}

describe.each(shells)('%s', (shell) => {
  test.each([
    ['both on one Node of two', two, together, 'coredns-a\n'],
    ['each on its own', two, 'coredns-a|mn01|\ncoredns-b|wn01|', ''],
    ['there is one Node', 'mn01|True|', together, ''],
    ['the other is not Ready', 'mn01|True|\nwn01|Unknown|', together, ''],
    ['the other is cordoned', 'mn01|True|\nwn01|True|true', together, ''],
    ['one is about to go', two, 'coredns-a|mn01|2026-01-01T00:00:00Z\ncoredns-b|mn01|', ''],
    ['none has a Node yet', two, 'coredns-a||\ncoredns-b||', ''],
    ['there is another DNS', two, '', ''],
  ])('%s', async (_, nodes, pods, deleted) => {
    const { path, did } = await cluster(nodes, pods);
    await converge(shell, dnsSpread(api), { path });
    expect(did()).toBe(deleted);
    // Where the scheduler has put it back to the same Node it stays.
    expect(await converge(shell, dnsSpread(api), { path })).toEqual([]);
    expect(did()).toBe(deleted);
  });

  test('an API that does not answer is no answer', async () => {
    const path = [await stubCommands({ kubectl: 'exit 1' })];
    await expect(converge(shell, dnsSpread(api), { path })).rejects.toMatchObject({ code: 'ProbeFailed' });
  });
});
