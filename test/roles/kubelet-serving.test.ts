import { execFileSync } from 'node:child_process';
import { describe, expect, test } from 'vitest';
import { servingCertificatesApproved, unexpectedRequestsProbe } from '../../roles/kubelet-serving/approval.ts';
import { runOn, shells } from '../support/resource-harness.ts';
import { stubCommands } from '../support/stub-commands.ts';

const nodes = [
  { name: 'mn01', address: '10.0.0.11' },
  { name: 'wn01', address: '10.0.0.100' },
];
const api = { address: '10.0.0.11', port: 6443 };

/** A request as a kubelet makes it, in base64. */
function requestFor(names: string): string {
  const pem = execFileSync(
    'openssl',
    [
      'req',
      '-new',
      '-newkey',
      'ec',
      '-pkeyopt',
      'ec_paramgen_curve:prime256v1',
      '-nodes',
      '-keyout',
      '/dev/null',
      '-subj',
      '/O=system:nodes/CN=system:node:x',
      '-addext',
      `subjectAltName=${names}`,
    ],
    { stdio: ['ignore', 'pipe', 'ignore'] },
  );
  return pem.toString('base64');
}

describe.each(shells)('%s', (shell) => {
  test.each([
    ['its own name and address', 'wn01', 'DNS:wn01,IP:10.0.0.100', undefined],
    ['its name alone', 'wn01', 'DNS:wn01', undefined],
    ['the name of the API', 'wn01', 'DNS:wn01,DNS:api.example.internal', 'wn01 api.example.internal'],
    ['the address of another', 'wn01', 'IP:10.0.0.11', 'wn01 10.0.0.11'],
    ['the name of another', 'wn01', 'DNS:mn01', 'wn01 mn01'],
    ['a Node that nobody knows', 'other', 'DNS:other', 'other other'],
    ['the end of a name', 'n01', 'DNS:n01', 'n01 n01'],
  ])('%s', async (_, node, names, strange) => {
    const line = `csr-1 system:node:${node} |${requestFor(names)}`;
    const path = [
      await stubCommands({ kubectl: `echo '${line}'; echo 'csr-2 system:node:wn01 Approved|x'`, curl: 'exit 0' }),
    ];
    const granted = servingCertificatesApproved(nodes, api).probe;
    const { stdout } = await runOn(shell, granted.script, { path });
    expect(granted.parse(stdout)).toEqual(strange === undefined ? [node] : []);
    const told = unexpectedRequestsProbe(nodes, api);
    expect(told.parse((await runOn(shell, told.script, { path })).stdout)).toEqual(
      strange === undefined ? [] : [strange],
    );
  });

  test('who shows a certificate of nobody is named', async () => {
    const path = [await stubCommands({ kubectl: ':', curl: 'case "$*" in *10.0.0.100:*) exit 60 ;; esac' })];
    const { probe } = servingCertificatesApproved(nodes, api);
    expect(probe.parse((await runOn(shell, probe.script, { path })).stdout)).toEqual(['wn01']);
  });
});
