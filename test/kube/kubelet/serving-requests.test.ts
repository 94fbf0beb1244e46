import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { findUnexpectedName, parseRequests } from '../../../kube/kubelet/serving-requests.ts';

const nodes = [
  { name: 'mn01', address: '10.0.0.11' },
  { name: 'wn01', address: '10.0.0.100', ipv6Address: 'fd00:a::100' },
];

test.each([
  ['its name and address', 'wn01', ['DNS:wn01', 'IP:10.0.0.100'], undefined],
  ['its name alone', 'wn01', ['DNS:wn01'], undefined],
  ['its IPv6 address', 'wn01', ['IP:fd00:a::100'], undefined],
  ['no name', 'wn01', [], '(none)'],
  ["another node's name", 'wn01', ['DNS:wn01', 'DNS:mn01'], 'mn01'],
  ["another node's address", 'wn01', ['IP:10.0.0.11', 'DNS:api'], '10.0.0.11'],
  ["another node's IPv6 address", 'mn01', ['IP:fd00:a::100'], 'fd00:a::100'],
  ['a prefix of its address', 'wn01', ['IP:10.0.0.10'], '10.0.0.10'],
  ['its name in a domain', 'wn01', ['DNS:wn01.example.internal'], 'wn01.example.internal'],
  ['a wildcard', 'wn01', ['DNS:*'], '*'],
  ['an empty name', 'wn01', ['DNS:wn01', 'DNS:'], ''],
  ['its name as another type', 'wn01', ['DNS:wn01', 'URI:wn01'], 'URI:wn01'],
  ['its name, from a node outside the inventory', 'wn02', ['DNS:wn02'], 'wn02'],
])('a request for %s', (_, node, altNames, unexpected) => {
  expect(findUnexpectedName({ name: 'csr-1', node, altNames }, nodes)).toBe(unexpected);
});

const der = (tag: number, ...parts: readonly Buffer[]): Buffer => {
  const content = Buffer.concat(parts);
  const { length } = content;
  const size = length < 128 ? [length] : length < 256 ? [0x81, length] : [0x82, length >> 8, length % 256];
  return Buffer.concat([Buffer.from([tag, ...size]), content]);
};
const oid = (hex: string): Buffer => der(6, Buffer.from(hex, 'hex'));
const dns = (name: string): Buffer => der(0x82, Buffer.from(name, 'latin1'));
const ip = (hex: string): Buffer => der(0x87, Buffer.from(hex, 'hex'));

/** Returns a request without a subject, key or signature, and with one attribute for each list of names. */
function pemOf(...lists: readonly (readonly Buffer[])[]): string {
  const extension = (names: readonly Buffer[]) => der(0x30, oid('551d11'), der(4, der(0x30, ...names)));
  const attributes = lists.map((names) => der(0x30, oid('2a864886f70d01090e'), der(0x31, der(0x30, extension(names)))));
  const request = der(0x30, der(0x30, der(0xa0, ...attributes)));
  return `-----BEGIN CERTIFICATE REQUEST-----\n${request.toString('base64')}\n-----END CERTIFICATE REQUEST-----\n`;
}

const parse = (pem: string) => parseRequests(`unsigned wn01\nrequest csr-1 wn01 ${btoa(pem)}\nrequest\n`);
const addresses = [ip('0a000064'), ip('fd00000a000000000000000000000100')];

test.each([
  ['names and addresses', pemOf([dns('wn01'), ...addresses]), ['DNS:wn01', 'IP:10.0.0.100', 'IP:fd00:a::100']],
  ['a name after a line break', pemOf([dns('wn01\n'), dns('api')]), ['DNS:wn01\n', 'DNS:api']],
  ['a comma in a name', pemOf([dns('wn01, DNS:wn01')]), ['DNS:wn01, DNS:wn01']],
  ['a second attribute', pemOf([dns('wn01')], [dns('api')]), ['DNS:wn01', 'DNS:api']],
  ['a second block', pemOf([dns('wn01')]) + pemOf([dns('api')]), []],
  ['a truncated block', pemOf([dns('wn01')]).replace(/.{8}\n-----END/, '\n-----END'), []],
  ['no block', '', []],
])('a request with %s is read', (_, pem, altNames) => {
  expect(parse(pem)).toEqual([{ name: 'csr-1', node: 'wn01', altNames }]);
});

test('a foreign name is found at any position, whatever its characters', async () => {
  const own = fc.array(fc.constantFrom(dns('wn01'), ...addresses), { maxLength: 4 });
  const foreign = fc.string({ unit: 'binary-ascii' }).map((text) => `wn01${text}x`);
  const property = fc.property(own, foreign, own, (before, name, after) => {
    const requests = parse(pemOf([...before, dns(name), ...after]));
    expect(requests.map((request) => findUnexpectedName(request, nodes))).toEqual([name]);
  });
  await fc.assert(property, { seed: 1, numRuns: 100 });
});
