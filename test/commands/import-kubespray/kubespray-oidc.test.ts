import { expect, test } from 'vitest';
import { securityMappings } from '../../../commands/import-kubespray/security-mappings.ts';

// The expected prefixes are those that the API server derives from its oidc flags.
test.each<[Readonly<Record<string, string>>, string, string]>([
  [{}, 'https://id.test#', 'oidc:'],
  [{ username_claim: 'email', groups_claim: 'roles' }, '', ''],
  [{ username_prefix: '-', groups_claim: 'roles', groups_prefix: 'id:' }, '', 'id:'],
  [{ username_claim: 'email', username_prefix: 'id:' }, 'id:', 'oidc:'],
])('the OIDC vars %j keep the names of users and groups', (vars, usernamePrefix, groupsPrefix) => {
  const mapping = securityMappings.find(({ to }) => to === 'security.oidc');
  const issuers = mapping?.convert?.('https://id.test', (name) => vars[name.replace('kube_oidc_', '')]);
  expect(issuers).toMatchObject([{ issuer: 'https://id.test', usernamePrefix, groupsPrefix }]);
});
