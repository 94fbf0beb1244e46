import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { file, pkg, service, tasks, unit } from '../../../../lib/index.ts';
import { listKeys } from '../../../../lib/resources/services/unit-keys.ts';
import { host } from '../../../../lib/testing/hosts.ts';
import { fakeHosts } from '../../../../lib/testing/test-hosts.ts';

const word = fc.stringMatching(/^[A-W][a-z]{1,8}$/);
const value = fc.constantFrom('', 'a=b', '[Other]', 'a \\\n  Key=b', 'a \\\n# comment\n[Other]', 'C:\\\\');
const filler = fc.constantFrom('', '# Key=a', '  ; [Other]', 'X-Key=a');

test('lists each key with its section, whatever its value and the lines around it are', async () => {
  const sections = fc.array(fc.tuple(word, fc.array(fc.tuple(word, value, filler))));
  await fc.assert(
    fc.property(sections, fc.constantFrom('\n', '\r\n'), (all, end) => {
      const rows = all.flatMap(([name, keys]) => [
        `[${name}]`,
        ...keys.map(([key, text, next]) => ` ${key} =${text}\n${next}`),
      ]);
      const expected = all.flatMap(([name, keys]) => keys.map(([key]) => `${name}.${key}`));
      expect(listKeys(`${rows.join('\n')}\n`.replaceAll('\n', end))).toEqual([...new Set(expected)]);
    }),
    { seed: 1 },
  );
});

test("a described host has no fault for a package's unit, which it does not know", async () => {
  const site = file('/etc/nginx/conf.d/a.conf', { content: '' });
  const limits = unit('nginx.service', { dropIn: 'limits', content: '[Service]\nProtectHome=yes\n' });
  const step = tasks('web', ({ ensure }) => ensure(pkg('nginx'), site, limits, service('nginx', { reloadOn: [site] })));
  const { appliedChanges } = await fakeHosts({ hosts: [host('web1', '192.0.2.11')], state: {} }).run(step, 'web1');
  expect(appliedChanges).toHaveLength(3);
});
