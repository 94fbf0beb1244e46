import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { findUnexpectedName, parseRequests } from '../../../kube/kubelet/serving-requests.ts';

const nodes = [
  { name: 'mn01', address: '10.0.0.11' },
  { name: 'wn01', address: '10.0.0.100', ipv6Address: 'fd00:a::100' },
];

test.each([
  ['its name and address', 'wn01', ['DNS:wn01', 'IP Address:10.0.0.100'], undefined],
  ['its name alone', 'wn01', ['DNS:wn01'], undefined],
  ['its IPv6 address', 'wn01', ['IP Address:FD00:A:0:0:0:0:0:100'], undefined],
  ['no name', 'wn01', [], '(none)'],
  ["another node's name", 'wn01', ['DNS:wn01', 'DNS:mn01'], 'mn01'],
  ["another node's address", 'wn01', ['IP Address:10.0.0.11', 'DNS:api'], '10.0.0.11'],
  ["another node's IPv6 address", 'mn01', ['IP Address:FD00:A:0:0:0:0:0:100'], 'FD00:A:0:0:0:0:0:100'],
  ['a prefix of its address', 'wn01', ['IP Address:10.0.0.10'], '10.0.0.10'],
  ['its name in a domain', 'wn01', ['DNS:wn01.example.internal'], 'wn01.example.internal'],
  ['a wildcard', 'wn01', ['DNS:*'], '*'],
  ['an empty name', 'wn01', ['DNS:wn01', 'DNS:'], ''],
  ['its name as another type', 'wn01', ['DNS:wn01', 'URI:wn01'], 'URI:wn01'],
  ['its name, from a node outside the inventory', 'wn02', ['DNS:wn02'], 'wn02'],
])('a request for %s', (_, node, altNames, unexpected) => {
  expect(findUnexpectedName({ name: 'csr-1', node, altNames }, nodes)).toBe(unexpected);
});

test('only the lines of requests are read', () => {
  const output =
    'unsigned wn01\nrequest csr-1 wn01     DNS:wn01, IP Address:10.0.0.100,\nrequest csr-2 mn01\nrequest\n';
  expect(parseRequests(output)).toEqual([
    { name: 'csr-1', node: 'wn01', altNames: ['DNS:wn01', 'IP Address:10.0.0.100'] },
    { name: 'csr-2', node: 'mn01', altNames: [] },
  ]);
});

test('a foreign name is found at any position of a line', () => {
  const own = fc.array(fc.constantFrom('DNS:wn01', 'IP Address:10.0.0.100'));
  const property = fc.property(own, fc.domain(), own, (before, name, after) => {
    const requests = parseRequests(`request csr-1 wn01 ${[...before, `DNS:${name}`, ...after].join(', ')},\n`);
    expect(requests.map((request) => findUnexpectedName(request, nodes))).toEqual([name]);
  });
  fc.assert(property, { seed: 1, numRuns: 50 });
});
