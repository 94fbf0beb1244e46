import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { parseConfig } from '../../lib/ansible/config.ts';
import { createContext } from '../../lib/ansible/context.ts';
import { createRepository, encryptVault, loadRepository, vaultFiles } from '../support/ansible-repository.ts';
import { assertProperty, hostileText } from './property.ts';

async function expectReadOrRefused(read: () => unknown) {
  const outcome = await Promise.resolve()
    .then(read)
    .then(
      () => 'read',
      (error) => error.code ?? error,
    );
  expect(['read', 'BadInput']).toContain(outcome);
}

it('an edited vault gives its exact content or a problem', async () => {
  const { decryptVault } = createContext(createRepository(vaultFiles));
  const edit = fc.oneof(hostileText(1), fc.constantFrom('0', '3', '6'));
  await assertProperty(
    [fc.uint8Array({ maxLength: 50 }), fc.nat(), edit],
    (bytes, position, inserted) => {
      const text = encryptVault(bytes);
      expect(decryptVault(text.replaceAll('\n', ' \r\n'))).toEqual(Buffer.from(bytes));
      const at = position % text.length;
      for (const edited of [text.slice(0, at), text.slice(0, at) + inserted + text.slice(at + 1)])
        expect(decryptVault(edited)).toBeOneOf([
          Buffer.from(bytes),
          { problem: expect.any(String), fix: expect.any(String) },
        ]);
    },
    3,
  );
});

it('any ansible.cfg is read or refused', () =>
  assertProperty([hostileText()], (text) => expectReadOrRefused(() => parseConfig(`[defaults]\na=${text}`, 'file'))));

it('any JSON inventory is read or refused', () => {
  const name = fc.oneof(
    hostileText(2),
    fc.constantFrom('a', 'b', 'all', 'ungrouped', '__ansible_vault', '__ansible_unsafe'),
  );
  const value = fc.oneof(
    fc.jsonValue({ maxDepth: 1 }),
    name.map((text) => `{{ ${text} }}`),
  );
  const vars = fc.dictionary(name, fc.oneof(value, fc.dictionary(name, value, { maxKeys: 1 })), { maxKeys: 2 });
  const names = fc.array(name, { maxLength: 2 });
  const group = fc.oneof(names, value, fc.record({ hosts: names, children: names, vars }, { requiredKeys: [] }));
  return assertProperty([fc.dictionary(name, group, { maxKeys: 2 }), vars], (groups, a) => {
    const inventory = JSON.stringify({ first: ['a'], ...groups, _meta: { hostvars: { a } } });
    return expectReadOrRefused(() => loadRepository(createRepository({ inventory })));
  });
});
