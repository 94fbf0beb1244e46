import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { dnsSpread } from '../../../kube/api/dns-spread.ts';
import { converge, shells } from '../../support/resource-harness.ts';
import { stubCommands } from '../../support/stub-commands.ts';

const api = { address: '10.0.0.11', port: 6443 };
const twoNodes = 'mn01|True|\nwn01|True|';
const onOneNode = 'coredns-a|mn01|\ncoredns-b|mn01|';

/** Stubs a kubectl that lists these Nodes and pods, stores the annotation and records deletions. */
async function cluster(
  nodes: string,
  pods: string,
): Promise<{ readonly path: readonly string[]; readonly readDeleted: () => string }> {
  const dir = await stubCommands({
    kubectl: `here=\${0%/*}
case "$*" in
  *'get nodes'*) printf '%b\\n' '${nodes.replaceAll('\n', '\\n')}' | sed 's/^/Node|/'; echo "Tried|$(cat "$here/tried" 2>/dev/null)"
    printf 'Pod|kube-proxy|kube-proxy-a|wn01|\\n%b\\n' '${pods.replaceAll('coredns', 'Pod|kube-dns|coredns').replaceAll('\n', '\\n')}' ;;
  *' annotate '*) for last; do :; done; printf %s "\${last#*=}" >"$here/tried" ;;
  *' delete '*) for last; do :; done; echo "$last" >>"$here/deleted" ;;
  *) exit 9 ;;
esac`,
  });
  const readDeleted = (): string => {
    try {
      return readFileSync(join(dir, 'deleted'), 'utf8');
    } catch {
      return '';
    }
  };
  return { path: [dir], readDeleted };
}

describe.each(shells)('dnsSpread (%s)', (shell) => {
  test.each([
    ['deletes one pod if both are on one of two Nodes', twoNodes, onOneNode, 'coredns-a\n'],
    ['does nothing if the pods are spread', twoNodes, 'coredns-a|mn01|\ncoredns-b|wn01|', ''],
    ['does nothing with a single Node', 'mn01|True|', onOneNode, ''],
    ['ignores a Node that is not Ready', 'mn01|True|\nwn01|Unknown|', onOneNode, ''],
    ['ignores a cordoned Node', 'mn01|True|\nwn01|True|true', onOneNode, ''],
    ['ignores a terminating pod', twoNodes, 'coredns-a|mn01|2026-01-01T00:00:00Z\ncoredns-b|mn01|', ''],
    ['ignores unscheduled pods', twoNodes, 'coredns-a||\ncoredns-b||', ''],
    ['does nothing without CoreDNS', twoNodes, '', ''],
  ])('%s', async (_, nodes, pods, deleted) => {
    const { path, readDeleted } = await cluster(nodes, pods);
    await converge(shell, dnsSpread(api), { path });
    expect(readDeleted()).toBe(deleted);
    // A pod that is scheduled on the same Node again is not deleted twice.
    expect(await converge(shell, dnsSpread(api), { path })).toEqual([]);
    expect(readDeleted()).toBe(deleted);
  });

  test('fails if the API does not respond', async () => {
    const path = [await stubCommands({ kubectl: 'exit 1' })];
    await expect(converge(shell, dnsSpread(api), { path })).rejects.toMatchObject({ code: 'ProbeFailed' });
  });
});
