import { expect, test } from 'vitest';
import { findUnsent } from '../../scripts/shell-unsent.ts';

test('lists the templates and files whose text is in no script', () => {
  const role = [
    '/** @example sh`documented` */',
    "const a = sh`printf '%s\\n' ${name}.conf ${force ? sh`--force` : sh`--gently`} >/etc/a`;",
    'const b = sh`echo "\\${b:-none}"',
    'reboot`;',
  ].join('\n');
  const sources = new Map([
    ['role.ts', role],
    ['used.sh', '# Greets.\ngreet() { echo hello; }'],
    ['unused.sh', 'leave() { echo bye; }'],
  ]);
  const scripts = [
    "sh -c 'printf '\\''%s\\n'\\'' x.conf --force >/tmp/a'",
    'greet() { echo hello; }\necho "${b:-none}"',
  ];
  expect(findUnsent(sources, scripts)).toEqual(['role.ts:2', 'role.ts:3', 'unused.sh:1']);
});
