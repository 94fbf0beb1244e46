import { expect, test } from 'vitest';
import { describeLeftovers } from '../../../../lib/engine/undeclared/leftovers.ts';
import { authorizedKeys, user } from '../../../../lib/index.ts';
import { subjectsOf } from '../../../../lib/resources/subjects/declared.ts';
import { present } from '../../../../lib/resources/subjects/presence.ts';

const publicKey = 'ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIBiPSuBv9XBg/MSmaOeh4pN4IzpuUk6idF5f/et8cY8x';

test('a former employee is one item, unless the account is older than its declaration', () => {
  const probed = (name: string, origin: 'created' | 'found') =>
    [user(name, { groups: ['sudo'] }), authorizedKeys(name, [publicKey])]
      .flatMap(subjectsOf)
      .map((subject) => ({ entry: { ...subject, role: 'app', origin }, presence: present() }));
  const remaining = [...probed('ada', 'found'), ...probed('bob', 'created')];

  const { undeclared, faults } = describeLeftovers('web1', remaining, {
    declared: [],
    absentKeys: new Set(),
    hasDerivedId: false,
  });

  expect(undeclared.map(({ removal }) => removal?.replace(/[,)].*/, ''))).toEqual([
    "authorizedKeysAbsent('ada'",
    "membershipAbsent('ada'",
    "userAbsent('ada'",
    "userAbsent('bob'",
  ]);
  expect(faults.map(({ fault }) => fault.fix)).toEqual([
    expect.stringContaining("with authorizedKeysAbsent('ada'"),
    expect.stringMatching(/with userAbsent\('bob'\); to keep it, add "key SHA256:\S+ of bob"/),
  ]);
});
