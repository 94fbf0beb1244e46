import { describe, expect, it } from 'vitest';
import { expandHosts } from '../../../lib/ansible/host-range.ts';
import { parseIniInventory, parseIniValue } from '../../../lib/ansible/ini.ts';
import { parseYamlInventory } from '../../../lib/ansible/inventory-file.ts';
import { resolveMembership } from '../../../lib/ansible/membership.ts';
import type { ParsedInventory } from '../../../lib/ansible/parsed-inventory.ts';
import { currentRun } from '../../../lib/core/run.ts';
import { splitWords } from '../../../lib/core/shell-words.ts';
import { reportFaults } from '../../../lib/inventory/problems.ts';
import { formatOrigin, toPlainValue } from '../../../lib/inventory/tree.ts';

// The expected values are the output of ansible-inventory --list (ansible-core 2.14) for the same input.

describe('host ranges', () => {
  it.each([
    ['web', ['web']],
    ['n[1:3]', ['n1', 'n2', 'n3']],
    ['node[08:11].x', ['node08', 'node09', 'node10', 'node11'].map((name) => `${name}.x`)],
    ['db-[a:c]', ['db-a', 'db-b', 'db-c']],
    ['n[1:9:3]', ['n1', 'n4', 'n7']],
    ['r[1:2]n[1:2]', ['r1n1', 'r1n2', 'r2n1', 'r2n2']],
    ['n[:2]', ['n0', 'n1', 'n2']],
  ])('expands %s', (pattern, names) => {
    expect(expandHosts(pattern)).toEqual({ names });
  });

  it.each([
    ['web:2222', { names: ['web'], port: 2222 }],
    ['n[1:2]:2222', { names: ['n1', 'n2'], port: 2222 }],
    ['10.0.0.1:22', { names: ['10.0.0.1'], port: 22 }],
    ['[2001:db8::1]:22', { names: ['2001:db8::1'], port: 22 }],
    ['2001:db8::1', { names: ['2001:db8::1'] }],
  ])('separates the port in %s', (pattern, expected) => {
    expect(expandHosts(pattern)).toEqual(expected);
  });

  it.each(['n[3:1]', 'n[1]', 'n[a:3]', 'n[1:2:0]', 'n[01:100]', 'n[1:2', 'n[1:99999]', 'a[1:5000]b[1:5000]'])(
    'rejects %s',
    (pattern) => {
      expect(expandHosts(pattern)).toEqual({ problem: expect.stringContaining(`${pattern}: `) });
    },
  );
});

describe('Python syntax', () => {
  it.each([
    ['a b=c', ['a', 'b=c']],
    [`a b="c d" e='f g'`, ['a', 'b=c d', 'e=f g']],
    ['a b=c#d # comment x=y', ['a', 'b=c']],
    ['a b=c\\ d', ['a', 'b=c d']],
    [`a b="it's" c='say "x"'`, ['a', "b=it's", 'c=say "x"']],
    ['a b=""', ['a', 'b=']],
  ])('splits %s into words', (line, words) => {
    expect(splitWords(line)).toEqual(words);
  });

  it('returns undefined for an unclosed quote', () => {
    expect(splitWords(`a b="c`)).toBeUndefined();
  });

  it.each([
    ['1', 1],
    ['1.30', 1.3],
    ['-5', -5],
    ['0644', '0644'],
    ['True', true],
    ['true', 'true'],
    ['None', null],
    ['yes', 'yes'],
    [`'1.30'`, '1.30'],
    ['"a b"', 'a b'],
    ['plain text', 'plain text'],
    ['1 # one', 1],
    [`'x' # a comment`, 'x'],
    ['text # stays', 'text # stays'],
    [`['a', 1, True]`, ['a', 1, true]],
    [`{'a': {'b': None}}`, { a: { b: null } }],
    ['{not: python', '{not: python'],
    ['{{ jinja }}', '{{ jinja }}'],
    ['192.168.1.1', '192.168.1.1'],
  ])('parses the value %s', (text, value) => {
    expect(toPlainValue(parseIniValue(text, { file: 'f' }))).toEqual(value);
  });
});

const ini = `
; a comment
lonely
[web]
w[1:2] a=1 b="two words"   # a comment
w3:2222
[db] # the databases
d1 a=host
[both:children]
web
db # and these
[both:vars]
# comments are ignored
a=both
c = spaced
[web:vars]
a=web
[all:vars]
a=all
d={'x': 1}
`;

const yaml = `
all:
  hosts: { lonely: }
  vars: { a: all, d: { x: 1 } }
  children:
    both:
      vars: { a: both, c: spaced }
      children:
        web:
          hosts:
            w[1:2]: { a: 1, b: two words }
            w3:2222:
          vars: { a: web }
        db:
          hosts: { d1: { a: host } }
`;

describe.each([
  ['INI', parseIniInventory(ini, 'inventory', {})],
  ['YAML', parseYamlInventory(yaml, 'inventory', {})],
])('an inventory in %s', (_, inventory) => {
  const membership = resolveMembership(inventory);

  it('resolves group members', () => {
    expect(inventory.problems).toEqual([]);
    expect(membership.hostsOf('both')).toEqual(['w1', 'w2', 'w3', 'd1']);
    expect(membership.hostsOf('all')?.toSorted()).toEqual(['d1', 'lonely', 'w1', 'w2', 'w3']);
    expect(membership.hostsOf('missing')).toBeUndefined();
  });

  it('parses vars, and orders groups by precedence', () => {
    expect(membership.groupsOf('w1')).toEqual(['all', 'both', 'web']);
    expect(hostVars(inventory, 'w1')).toEqual({ a: 1, b: 'two words' });
    expect(hostVars(inventory, 'w3')).toEqual({ ansible_port: 2222 });
    const group = (name: string) =>
      Object.fromEntries([...(inventory.groups.get(name)?.vars ?? [])].map(([key, tree]) => [key, toPlainValue(tree)]));
    expect(group('all')).toEqual({ a: 'all', d: { x: 1 } });
    expect(group('both')).toEqual({ a: 'both', c: 'spaced' });
  });
});

function hostVars({ hosts }: ParsedInventory, host: string): object {
  return Object.fromEntries([...(hosts.get(host)?.vars ?? [])].map(([key, tree]) => [key, toPlainValue(tree)]));
}

describe('nested groups', () => {
  it('orders groups by depth, then ansible_group_priority, then name', () => {
    const text = '[b]\nh\n[a]\nh\n[z]\nh\n[deep]\nh\n[top:children]\ndeep\n[a:vars]\nansible_group_priority=10\n';
    expect(resolveMembership(parseIniInventory(text, 'f', {})).groupsOf('h')).toEqual([
      'all',
      'b',
      'top',
      'z',
      'a',
      'deep',
    ]);
  });

  it.each([20, 200])('resolves %i nested diamonds without following every path', (levels) => {
    const text = Array.from({ length: levels }, (_, i) => {
      const child = i + 1 === levels ? 'end' : `top${i + 1}`;
      return `[top${i}:children]\nleft${i}\nright${i}\n[left${i}:children]\n${child}\n[right${i}:children]\n${child}\n`;
    });
    const members = resolveMembership(parseIniInventory(`${text.join('')}[end]\nb\na\n`, 'f', {}));
    expect(members.hostsOf('top0')).toEqual(['b', 'a']);
    expect(members.groupsOf('a')).toHaveLength(3 * levels + 2);
  });

  it('reports a cycle once', () => {
    const inventory = parseIniInventory('[a:children]\nb\n[b:children]\na\n', 'f', {});
    resolveMembership(inventory);
    expect(inventory.problems.map(({ message }) => message)).toEqual(['a group contains itself: a → b → a']);
  });
});

describe('INI values that resemble YAML syntax', () => {
  it.each([
    ['x=[*a]', '[*a]'],
    ['x=[&a 1, *a]', '[&a 1, *a]'],
    [`x=${'['.repeat(300)}${']'.repeat(300)}`, '['.repeat(300) + ']'.repeat(300)],
    ["x='a # b' # c", 'a # b'],
    ['x=a#b # c', 'a#b # c'],
    ['x=1 # one', 1],
  ])('parses %s as Ansible does', (line, x) => {
    const { groups } = parseIniInventory(`[g]\nh\n[g:vars]\n${line}\n`, 'f', {});
    expect([...(groups.get('g')?.vars.values() ?? [])].map(toPlainValue)).toEqual([x]);
  });
});

describe('an invalid INI inventory', () => {
  it.each([
    ['[web:cars]\n', 'f:1:1 [web:cars] is not a valid section'],
    ['[]\n', 'f:1:1 [] is not a valid section'],
    ['[a]\nh x y=1\n', 'f:2:1 expected name=value pairs after the host'],
    ['[a]\nh x="y\n', 'f:2:1 a quote is not closed'],
    ['[a]\n[a:vars]\nx\n', "f:3:1 'x' is not an assignment"],
    ['[a]\nh\n[b:vars]\nx=1\n', "f:3:1 unknown group 'b'"],
    ['[a:children]\nwebs\n[web]\nh\n', "f:2:1 unknown group 'webs'"],
    ['[a:children]\nx y\n', "f:2:1 'x y' is not a valid group name"],
    ['[a]\n  n[5:1]\n', 'f:2:3 n[5:1]: [5:1] is not a valid range such as [01:10], [a:c] or [1:9:2]'],
  ])('reports the location of the problem in %j', (text, problem) => {
    const problems = parseIniInventory(text, 'f', {}).problems.map(
      ({ origin, message }) => `${formatOrigin(origin)} ${message}`,
    );
    expect(problems).toEqual([problem]);
  });

  it('suggests a name for a misspelled child, and does not quote a stray word', () => {
    expect(parseIniInventory('[a:children]\nwebs\n[web]\nh\n', 'f', {}).problems[0]?.fix).toBe("did you mean 'web'?");
    const secret = parseIniInventory('[a]\nh ansible_password=x y-secret-z\n', 'f', {}).problems;
    expect(JSON.stringify(secret)).not.toContain('y-secret-z');
  });
});

describe('an invalid YAML inventory', () => {
  it.each([
    ['all: [a]\n', 'f:1:1 group all must be a map'],
    ['all:\n  hosts: [a, b]\n', 'f:2:3 hosts of all must be a map'],
  ])('reports the location of the problem in %j', (text, problem) => {
    const problems = parseYamlInventory(text, 'f', {}).problems.map(
      ({ origin, message }) => `${formatOrigin(origin)} ${message}`,
    );
    expect(problems).toEqual([problem]);
  });

  it('notes a duplicate host and uses the last entry', () => {
    const inventory = parseYamlInventory('all:\n  hosts:\n    a: { x: 1 }\n    a: { y: 1 }\n', 'f', {});
    expect(inventory.notes.map(({ message }) => message)).toEqual([
      'is set twice, first at f:3:5; the last value is used',
    ]);
    expect(hostVars(inventory, 'a')).toEqual({ y: 1 });
  });

  it('notes an unknown group key, and accepts a single host name as hosts', () => {
    const inventory = parseYamlInventory('web:\n  host: { a: }\n  hosts: b\n', 'f', {});
    expect(inventory.notes.map(({ message }) => message)).toEqual([
      "group web: 'host' is ignored, as in Ansible; valid keys are hosts, vars and children",
    ]);
    expect([...inventory.hosts.keys()]).toEqual(['b']);
  });
});

describe('a literal that Ansible reads differently', () => {
  const notesOf = (value: string) => parseIniInventory(`[all:vars]\nx=${value}`, 'inventory', {}).notes;

  it.each([String.raw`"one\ntwo"`, `('a', 'b')`, '1_000', '.5', '80,443', '0x1F', '[a]', String.raw`['a\\b']`, '1#x'])(
    '%s is a fault',
    (value) => {
      expect(notesOf(value)).toMatchObject([{ path: ['x'], faultId: 'ini-literal' }]);
    },
  );

  it.each([
    '',
    '1.30',
    '0644',
    'a,b',
    String.raw`'\d+'`,
    String.raw`["a\nb"]`,
    `{'a': [1, None]}`,
    '{{ a }}',
    '10.0.0.1',
  ])('%s is not', (value) => {
    expect(notesOf(value)).toEqual([]);
  });

  // Ansible removes the outer quotes of a host's var first, and reads only what is left as a literal.
  it.each([
    [String.raw`"'a\tb'"`, ['ini-literal']],
    [String.raw`'a\tb'`, []],
  ])('%s on a host line keeps its backslash, with the faults %j', (value, ids) => {
    const inventory = parseIniInventory(`web separator=${value}`, 'inventory', {});
    expect(hostVars(inventory, 'web')).toEqual({ separator: String.raw`a\tb` });
    expect(inventory.notes.map(({ faultId }) => faultId)).toEqual(ids);
  });

  it('refuses the run', () => {
    currentRun().settings = { accepted: [] };
    expect(() => reportFaults(notesOf('1_000'), 1)).toThrow('has another value in Ansible');
  });
});
