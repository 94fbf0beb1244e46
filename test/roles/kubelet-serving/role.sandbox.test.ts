import { execFileSync } from 'node:child_process';
import { appendFile, readFile } from 'node:fs/promises';
import { describe, expect, test } from 'vitest';
import { servingCertificatesApproved, unexpectedRequestsProbe } from '../../../kube/kubelet/serving-approval.ts';
import { localWriter, noPriorChanges, probeOn, runOn, shells } from '../../support/resource-harness.ts';
import { createFileTree, stubCommands } from '../../support/stub-commands.ts';

const nodes = [
  { name: 'mn01', address: '10.0.0.11' },
  { name: 'wn01', address: '10.0.0.100', ipv6Address: 'fd00:a::100' },
];
const api = { address: '10.0.0.11', port: 6443 };
const approval = servingCertificatesApproved(nodes, api);

/** Returns a base64-encoded CSR like the one a kubelet creates. */
function requestFor(names: string): string {
  const key = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1', '-nodes', '-keyout', '/dev/null'];
  const subject = ['-subj', '/O=system:nodes/CN=system:node:x', '-addext', `subjectAltName=${names}`];
  return execFileSync('openssl', ['req', '-new', ...key, ...subject], { stdio: 'pipe' }).toString('base64');
}

const good = `"csr-good" "system:node:wn01" |${requestFor('DNS:wn01')}\n`;
const refused = `"csr-foreign" "system:node:wn01" |${requestFor('DNS:mn01')}
"csr-unreadable" "system:node:wn01" |AAAA
"csr-foreign\\n" "system:node:wn01" |${requestFor('DNS:wn01')}
"csr-user" "alice" |${requestFor('DNS:wn01')}
`;

describe.each(shells)('%s', (shell) => {
  test.each([
    ["approves the node's name and address", 'wn01', 'DNS:wn01,IP:10.0.0.100', undefined],
    ['approves both addresses of a dual-stack node', 'wn01', 'IP:10.0.0.100,IP:fd00:a::100,DNS:wn01', undefined],
    ['rejects another IPv6 address', 'wn01', 'DNS:wn01,IP:fd00:a::11', 'fd00:a::11'],
    ["approves only the node's name", 'wn01', 'DNS:wn01', undefined],
    ["rejects the API endpoint's name", 'wn01', 'DNS:wn01,DNS:api.example.internal', 'api.example.internal'],
    ["rejects another node's address", 'wn01', 'IP:10.0.0.11', '10.0.0.11'],
    ["rejects another node's name", 'wn01', 'DNS:mn01', 'mn01'],
    ['rejects an unknown node', 'other', 'DNS:other', 'other'],
    ['rejects a suffix of a node name', 'n01', 'DNS:n01', 'n01'],
    ['rejects a name of another type', 'wn01', 'DNS:wn01,URI:wn01', 'URI:wn01'],
  ])('%s', async (_, node, names, unexpected) => {
    const line = `"csr-1" "system:node:${node}" |${requestFor(names)}`;
    const path = [
      await stubCommands({ kubectl: `echo '${line}'; echo '"csr-2" "system:node:wn01" Approved|x'`, curl: 'exit 0' }),
    ];
    const changes = approval.diff(await probeOn(shell, approval, { path }), noPriorChanges);
    expect(changes).toEqual(unexpected === undefined ? [{ path: `approve the serving certificate of ${node}` }] : []);
    const unexpectedProbe = unexpectedRequestsProbe(nodes, api);
    expect(unexpectedProbe.parse((await runOn(shell, unexpectedProbe.script, { path })).stdout)).toEqual(
      unexpected === undefined ? [] : [{ node, name: unexpected }],
    );
  });

  test('fails with the response if the requests cannot be listed', async () => {
    const path = [await stubCommands({ kubectl: 'echo forbidden >&2; exit 1', curl: 'exit 0' })];
    const { code, stderr } = await runOn(shell, approval.probe.script, { path });
    expect([code, stderr.toString()]).toEqual([1, 'forbidden\n']);
  });

  test('lists a node whose serving certificate is not signed by the cluster CA', async () => {
    const path = [await stubCommands({ kubectl: ':', curl: 'case "$*" in *10.0.0.100:*) exit 60 ;; esac' })];
    expect(await probeOn(shell, approval, { path })).toEqual({ unsigned: ['wn01'], requests: [] });
  });

  /** Applies the approval. The stub of kubectl lists `early` for the probe, and `late` too after it. */
  async function approve(early: string, late: string, { approveCode = 0, env = {} } = {}) {
    const root = await createFileTree({ pending: early, approved: '' });
    const stubs = await stubCommands({
      kubectl: `for name; do :; done
case $* in
  *'get csr'*) grep -vFf ${root}/approved ${root}/pending; exit 0 ;;
  *'certificate approve'*) echo "$name" >>${root}/approved; exit ${approveCode} ;;
esac`,
      curl: `grep -q good ${root}/approved`,
    });
    const state = await probeOn(shell, approval, { path: [stubs] });
    await appendFile(`${root}/pending`, late);
    const writer = localWriter(shell, { path: [stubs], env });
    await approval.apply(writer, state, noPriorChanges);
    return { approved: await readFile(`${root}/approved`, 'utf8'), roundTrips: writer.scripts.length };
  }

  test.each([
    ['before the probe take one round trip', refused + good, '', 1],
    ['after the probe are decided in the same way', '', refused + good, 2],
  ])('requests that were made %s', async (_, early, late, roundTrips) => {
    expect(await approve(early, late)).toEqual({ approved: 'csr-good\n', roundTrips });
  });

  test('a failed approval ends the wait', async () => {
    await expect(approve(good, '', { approveCode: 1 })).rejects.toThrow('failed (exit 1)');
  });

  test('new requests do not extend the time limit', async () => {
    await expect(approve('', good, { env: { KONVERGE_PATIENCE: '0' } })).rejects.toMatchObject({
      details: { said: 'nodes still without a signed serving certificate: mn01 wn01\n' },
    });
  });
});
