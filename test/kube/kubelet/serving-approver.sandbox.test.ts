import { expect, test } from 'vitest';
import { approverScript } from '../../../kube/kubelet/serving-approver.ts';
import { findUnexpectedName, parseRequests } from '../../../kube/kubelet/serving-requests.ts';
import { sh } from '../../../lib/index.ts';
import { runOn, shells } from '../../support/resource-harness.ts';
import { createFileTree, rebaseScript, stubCommands } from '../../support/stub-commands.ts';

const longName = ['a', 'b', 'c'].map((letter) => letter.repeat(50)).join('.');
const nodes = [
  { name: 'mn01', address: '10.0.0.11' },
  { name: 'wn01', address: '10.0.0.100', ipv6Address: 'fd00:a::100' },
  { name: longName, address: '10.0.0.101' },
];

async function createRequest(altNames: string): Promise<string> {
  const extension = altNames === '' ? [] : ['-addext', `subjectAltName=${altNames}`];
  const request = sh`openssl req -new -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -keyout /dev/null -subj /CN=node ${extension}`;
  return (await runOn('dash', request)).stdout.toString();
}

const cases = [
  ['own', 'wn01', 'DNS:wn01,IP:10.0.0.100'],
  ['own-dual-stack', 'wn01', 'IP:fd00:a::100,DNS:wn01,IP:10.0.0.100'],
  ['own-long-name', longName, `DNS:${longName},IP:10.0.0.101`],
  ['no-name', 'wn01', ''],
  ['other-name', 'wn01', 'DNS:wn01,DNS:mn01'],
  ['other-address', 'wn01', 'DNS:wn01,IP:10.0.0.11'],
  ['longer-name', 'wn01', 'DNS:wn01.example.internal'],
  ['other-type', 'wn01', 'DNS:wn01,URI:wn01'],
  ['unknown-node', 'wn02', 'DNS:wn02'],
] as const;

test.each(shells)('the timer approves the requests that site would approve, in %s', async (shell) => {
  const requests = await Promise.all(
    cases.map(async ([name, node, altNames]) => ({ name, node, pem: await createRequest(altNames) })),
  );
  const [own] = requests;
  const all = [
    ...requests,
    { name: 'two-blocks', node: 'wn01', pem: `${own?.pem}${await createRequest('DNS:mn01')}` },
    { name: 'unreadable', node: 'wn01', pem: 'text' },
  ];
  const rows = all.map(({ name, node, pem }) => `"${name}" "system:node:${node}" |${btoa(pem)}\n`).join('');
  const root = await createFileTree({ 'etc/kubernetes/admin.conf': '', rows });
  const stubs = await stubCommands({
    kubectl: `case $* in *'get csr'*) cat ${root}/rows ;; *) echo "$*" | sed 's/.* certificate //' ;; esac`,
  });

  const program = rebaseScript(root, approverScript(nodes, { address: '127.0.0.1', port: 6443 }));
  const { code, stdout } = await runOn(shell, program, { path: [stubs] });

  const approved = [...stdout.toString().matchAll(/^approve (\S+)$/gm)].map(([, name]) => name);
  expect([code, approved]).toEqual([0, ['own', 'own-dual-stack', 'own-long-name']]);
  const bySite = parseRequests(all.map(({ name, node, pem }) => `request ${name} ${node} ${btoa(pem)}\n`).join(''))
    .filter((request) => findUnexpectedName(request, nodes) === undefined)
    .map(({ name }) => name);
  expect(approved).toEqual(bySite);
});
