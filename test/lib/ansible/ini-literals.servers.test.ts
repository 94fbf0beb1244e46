// Compares the values of INI inventories with those of the real ansible-core.

import { isDeepStrictEqual } from 'node:util';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { parseIniInventory } from '../../../lib/ansible/ini.ts';
import { toPlainValue } from '../../../lib/inventory/tree.ts';
import { seed } from '../../fuzz/property.ts';
import { ansibleVersions, runAnsible } from '../../support/ansible.ts';

/** Prints a list with the value of each text, an empty one if JSON cannot hold it, or null if Ansible fails. */
const oracle = `
import json, sys
from ansible.plugins.inventory.ini import InventoryModule
plugin = InventoryModule()
try:
    from ansible._internal._datatag._tags import Origin
    plugin._origin = Origin(path='/inventory')
except ImportError:
    pass
def read(text):
    try:
        value = plugin._parse_value(text)
    except TypeError:
        return None
    try:
        return [json.loads(json.dumps(value, allow_nan=False))]
    except (TypeError, ValueError):
        return []
print(json.dumps([read(text) for text in json.load(sys.stdin)]))`;

const atoms = String.raw`0 1 -5 007 00 1_000 .5 5. 01.5 1e3 0x1F 0o17 2j True None true a 10.0.0.1 2024-01-01 ... '' 'a' "b" 'a\nb' "a\tb" 'a\\b' '\d' "\x41" '\101' 'it\'s' r'\n' u'a' b'a' f'a' '''a''' 'a#b'`;
const atom = fc.constantFrom(...atoms.split(' '));
const { literal } = fc.letrec<{ literal: string }>((tie) => ({
  literal: fc.oneof(
    { maxDepth: 2 },
    atom,
    fc
      .tuple(
        fc.constantFrom('[]', '()', '{}', ''),
        fc.array(tie('literal'), { maxLength: 3 }),
        fc.constantFrom('', ','),
      )
      .map(([[open = '', close = ''], items, end]) => `${open}${items.join(', ')}${end}${close}`),
    fc.tuple(atom, fc.constantFrom(':', ': '), tie('literal')).map((parts) => `{${parts.join('')}}`),
  ),
}));
const noise = fc.array(fc.oneof(atom, fc.constantFrom(...Array.from(`[](){},:#'"\\ -+._`))), { maxLength: 4 });
const text = fc.oneof(
  literal,
  noise.map((parts) => parts.join('')),
  literal.map((value) => `${value} # note`),
);

function read(value: string) {
  const { groups, notes } = parseIniInventory(`[all:vars]\nx=${value}`, 'inventory', {});
  const tree = groups.get('all')?.vars.get('x');
  return { value: tree && toPlainValue(tree), isFault: notes.some(({ faultId }) => faultId === 'ini-literal') };
}

it.each(ansibleVersions)(
  'an INI value is that of Ansible %s, or a probable mistake',
  { timeout: 600_000 },
  async (version) => {
    const texts = [...new Set((await fc.sample(text, { seed, numRuns: 3000 })).map((value) => value.trim()))];
    const input = JSON.stringify(texts);
    const expected: (unknown[] | null)[] = JSON.parse(
      await runAnsible('python', ['-W', 'ignore', '-c', oracle], { version, input }),
    );
    const results = texts.flatMap((value, i) => {
      if (expected[i] === null) return [];
      const own = read(value);
      return { text: value, ...own, isSame: isDeepStrictEqual(JSON.parse(JSON.stringify([own.value])), expected[i]) };
    });

    expect(results.length).toBeGreaterThan(1000);
    expect(
      results.filter(({ isSame, isFault }) => !isSame && !isFault),
      `seed ${seed}`,
    ).toEqual([]);
    // Sets, bytes, complex numbers and `...` are always reported, although some versions of Ansible turn them into text.
    const plain = results.filter((result) => !/[{j]|b'|\.\.\./.test(result.text));
    expect(
      plain.filter(({ isSame, isFault }) => isSame && isFault),
      `seed ${seed}`,
    ).toEqual([]);
  },
);
