import { expect, test } from 'vitest';
import { findVarInMessage } from '../../../lib/inventory/find-var.ts';

test('finds the entry of a map that the message names', () => {
  const vars = ['a.example', 'docker.io'].map((name, i) => ({
    path: `containerd.registries.${name}.server`,
    value: '""',
    origin: `all.yaml:${i + 1}`,
  }));
  expect(findVarInMessage(vars, 'containerd', 'registries: the server of docker.io is not a URL')).toBe(vars[1]);
});
