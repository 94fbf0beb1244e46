import { expect, test } from 'vitest';
import { registriesSchema } from '../../../kube/containerd/registry-vars.ts';
import { translateRegistries } from '../../../roles/buildkit/registries.ts';

const tablesOf = (registries: object) =>
  Object.fromEntries(translateRegistries(registriesSchema.parse(registries)).tables);

test.each(['localhost:5000', '127.0.0.2', '[::1]:5000'])('the mirror https://%s keeps TLS', (address) => {
  expect(tablesOf({ 'quay.io': { mirrors: [`https://${address}`] } })).toEqual({
    'quay.io': { mirrors: [address] },
    [address]: { http: false },
  });
});

test('a mirror with TLS on another host needs no table', () => {
  expect(tablesOf({ 'quay.io': { mirrors: ['https://localhost.example'] } })).toEqual({
    'quay.io': { mirrors: ['localhost.example'] },
  });
});

test.each([
  [{}, undefined],
  [{ server: 'https://localhost:5000' }, { http: false }],
  [{ server: 'https://user:password@localhost:5000' }, { http: false }],
  [{ server: 'https://localhost:5000', skipVerify: true }, { insecure: true }],
  [{ server: 'https://localhost:5000', mirrors: ['http://localhost:5000'] }, { http: true }],
])('the registry localhost:5000 with %j has the table %j', (registry, table) => {
  expect(tablesOf({ 'localhost:5000': registry })['localhost:5000']).toEqual(table);
});
