import { expect, test } from 'vitest';
import { listClientNetworks } from '../../../roles/mirror/clients.ts';

const interfaces = [
  { name: 'eth0', mac: undefined, addresses: ['10.1.2.5/22', '10.9.0.1/32', 'fd00::5/64'] },
  { name: 'eth1', mac: undefined, addresses: ['172.16.0.5/16'] },
];

test.each([
  ['the subnet that a host shares with the mirror', [], ['10.1.2.5', '10.1.3.7'], ['10.1.0.0/22']],
  ['the /24 of another host', [], ['10.9.0.1', '10.8.1.7'], ['10.8.1.0/24', '10.9.0.0/24']],
  ['only the listed network for the hosts in it', ['10.1.2.0/28'], ['10.1.2.5'], ['10.1.2.0/28']],
  ['a host outside the listed networks', ['10.8.0.0/16'], ['10.1.2.5', '10.8.1.7'], ['10.1.0.0/22', '10.8.0.0/16']],
])('the mirror admits itself and %s', (_, networks, addresses, expected) => {
  const hosts = addresses.map((address) => ({ address }));
  expect(listClientNetworks(networks, hosts, { interfaces })).toEqual([...expected, '127.0.0.0/8']);
});
