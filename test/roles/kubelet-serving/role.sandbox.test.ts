import { execFileSync } from 'node:child_process';
import { describe, expect, test } from 'vitest';
import { servingCertificatesApproved, unexpectedRequestsProbe } from '../../../kube/kubelet/serving-approval.ts';
import { runOn, shells } from '../../support/resource-harness.ts';
import { stubCommands } from '../../support/stub-commands.ts';

const nodes = [
  { name: 'mn01', address: '10.0.0.11' },
  { name: 'wn01', address: '10.0.0.100', ipv6Address: 'fd00:a::100' },
];
const api = { address: '10.0.0.11', port: 6443 };

/** Returns a base64-encoded CSR like the one a kubelet creates. */
function requestFor(names: string): string {
  const key = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1', '-nodes', '-keyout', '/dev/null'];
  const subject = ['-subj', '/O=system:nodes/CN=system:node:x', '-addext', `subjectAltName=${names}`];
  return execFileSync('openssl', ['req', '-new', ...key, ...subject], { stdio: 'pipe' }).toString('base64');
}

describe.each(shells)('%s', (shell) => {
  test.each([
    ["approves the node's name and address", 'wn01', 'DNS:wn01,IP:10.0.0.100', undefined],
    ['approves both addresses of a dual-stack node', 'wn01', 'IP:10.0.0.100,IP:fd00:a::100,DNS:wn01', undefined],
    ['rejects another IPv6 address', 'wn01', 'DNS:wn01,IP:fd00:a::11', 'wn01 FD00:A:0:0:0:0:0:11'],
    ["approves only the node's name", 'wn01', 'DNS:wn01', undefined],
    ["rejects the API endpoint's name", 'wn01', 'DNS:wn01,DNS:api.example.internal', 'wn01 api.example.internal'],
    ["rejects another node's address", 'wn01', 'IP:10.0.0.11', 'wn01 10.0.0.11'],
    ["rejects another node's name", 'wn01', 'DNS:mn01', 'wn01 mn01'],
    ['rejects an unknown node', 'other', 'DNS:other', 'other other'],
    ['rejects a suffix of a node name', 'n01', 'DNS:n01', 'n01 n01'],
  ])('%s', async (_, node, names, unexpected) => {
    const line = `csr-1 system:node:${node} |${requestFor(names)}`;
    const path = [
      await stubCommands({ kubectl: `echo '${line}'; echo 'csr-2 system:node:wn01 Approved|x'`, curl: 'exit 0' }),
    ];
    const approvalProbe = servingCertificatesApproved(nodes, api).probe;
    const { stdout } = await runOn(shell, approvalProbe.script, { path });
    expect(approvalProbe.parse(stdout)).toEqual(unexpected === undefined ? [node] : []);
    const unexpectedProbe = unexpectedRequestsProbe(nodes, api);
    expect(unexpectedProbe.parse((await runOn(shell, unexpectedProbe.script, { path })).stdout)).toEqual(
      unexpected === undefined ? [] : [unexpected],
    );
  });

  test('fails with the response if the requests cannot be listed', async () => {
    const path = [await stubCommands({ kubectl: 'echo forbidden >&2; exit 1', curl: 'exit 0' })];
    const { code, stderr } = await runOn(shell, servingCertificatesApproved(nodes, api).probe.script, { path });
    expect([code, stderr.toString()]).toEqual([1, 'forbidden\n']);
  });

  test('lists a node whose serving certificate is not signed by the cluster CA', async () => {
    const path = [await stubCommands({ kubectl: ':', curl: 'case "$*" in *10.0.0.100:*) exit 60 ;; esac' })];
    const { probe } = servingCertificatesApproved(nodes, api);
    expect(probe.parse((await runOn(shell, probe.script, { path })).stdout)).toEqual(['wn01']);
  });
});
