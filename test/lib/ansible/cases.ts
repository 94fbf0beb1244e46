// Repositories and vars files for the comparison with Ansible, which looks at the var `out` and at connection settings.

import * as fc from 'fast-check';
import { seed } from '../../fuzz/property.ts';
import { encryptVault, vaultValue } from '../../support/ansible-repository.ts';

const withOut = (values: readonly string[], files: Record<string, string> = {}) => ({
  inventory: 'a\nb ansible_host=127.0.0.2 ansible_user=dev',
  'group_vars/all': `port: 80\nname: key\nhidden: ${vaultValue('hidden-text')}\nout: ${JSON.stringify(values)}`,
  ...files,
});

export const lookups = [
  withOut(
    [
      "{{ lookup('file', 'key') }}",
      "{{ lookup('ansible.builtin.file', 'files/key', rstrip=false, lstrip=true) }}",
      "{{ lookup('file', playbook_dir ~ '/key') }}",
      "{{ lookup('file', '{{ playbook_dir }}/files/{{ name }}') }}",
      "{{ lookup('file', '../other') }}",
      "{{ lookup('file', 'data.json') }}",
      "{{ lookup('file', 'vaulted') }}",
      "{{ lookup('file', 'missing', errors='ignore') }}",
      "{{ lookup('file', 'missing', errors='ignore') | default('none', true) }}",
      "{{ lookup('env', 'KONVERGE_UNSET') | default('unset', true) }}:{{ lookup('env', 'HOME') }}",
    ],
    {
      'files/key': ' {{ port }}\r\nline\n\n',
      key: '\uFEFFbeside the playbook',
      other: 'other',
      'data.json': '{"a": [1]}\n',
      vaulted: encryptVault('from a vault\n'),
    },
  ),
  withOut(
    ['main', 'sub/data', 'number', 'plain', 'vaulted'].flatMap((name) => [
      `{{ lookup('template', '${name}.j2') }}`,
      `is {{ lookup('template', '${name}.j2') }}`,
    ]),
    {
      'templates/main.j2':
        "# {{ ansible_managed }}\r\n{% for h in groups.all %}\n{{ h ~ '\\t' }}\n{% endfor %}\n{% include 'part.j2' %}{{ hidden }}\n\n",
      'templates/part.j2': "{{ lookup('file', 'templates/plain.j2') }}\n",
      'templates/sub/data.j2': '{"port": {% include "near.j2" %}}\n',
      'templates/sub/near.j2': '{{ port }}',
      'templates/number.j2': '{{ port + 1 }}\n',
      'templates/plain.j2': 'a\r\nb\n',
      'vaulted.j2': encryptVault('vaulted {{ port }}'),
    },
  ),
  withOut([
    "{{ ansible_user | default('ops') }} {{ ansible_ssh_user | default('ops') }} {{ ansible_port | default(22) }}",
    '{{ ansible_host }} {{ ansible_ssh_host }} {{ ansible_connection }} {{ ansible_become_user is defined }}',
    "{{ hostvars.a.ansible_host | default('none') }} {{ 'ansible_user' in hostvars.a }} {{ hostvars.a.get('ansible_port', 1) }}",
    "{% for name, vars in hostvars.items() %}{{ name }}={{ vars.port }} {% endfor %}{{ hostvars | length }} {{ 'c' in hostvars }}",
  ]),
];

const aliases = {
  ansible_host: 'one.invalid',
  ansible_ssh_host: 'two.invalid',
  ansible_port: 1001,
  ansible_ssh_port: 1002,
  ansible_user: 'one',
  ansible_ssh_user: 'two',
  ansible_private_key_file: '{{ playbook_dir }}/one',
  ansible_ssh_private_key_file: '{{ inventory_dir }}/two',
  ansible_password: 'password-1',
  ansible_ssh_pass: 'password-2',
  ansible_ssh_password: 'password-3',
  ansible_become_password: 'password-4',
  ansible_become_pass: 'password-5',
  ansible_sudo_pass: 'password-6',
};
const someAliases = fc.subarray(Object.entries(aliases)).map(Object.fromEntries);

export const connections = [
  ...(await fc.sample(fc.tuple(someAliases, someAliases), { seed, numRuns: 15 })).map(([vars, a]) => ({
    inventory: JSON.stringify({ all: { vars, hosts: { a } } }),
  })),
  {
    inventory: JSON.stringify({
      all: { vars: aliases, hosts: { a: { ansible_ssh_user: null, ansible_sudo_pass: null } } },
    }),
  },
  // A child that is defined later takes the position of its section.
  {
    inventory:
      '[prod:children]\nus\neu\n[eu:children]\nde\n[de]\nh2\n[asia]\nh3\n[us]\nh1\n[all:vars]\nout={{ groups }}',
  },
];

/** Most are not valid YAML 1.2. */
export const yamlFiles = [
  'out: "a\n"',
  "out: 'a\nb\n\nc'\nnext: 1",
  'out:\n  - key: "a \\\nb\n\tc"\n    list: [1,\n2, "x\ny" # ]\n]\n  - { a: 1,\nb: [\n] }',
  'out:\n  text: |\n    "not a string\n    [ nor a list\n  plain: it\'s "a\n    [b\n  v: "a\nb"',
  'out:\n  a:\n    b: [\n  1,\n  ]\n    c: &c "x\ny"\n    d: *c',
  'out:\n  a:\n#old\n    new\n  b:\n  >-\n    folded\n  c: |\n    #text\n',
  'out: ["a"#comment\n]#comment',
  'out: { on: 1, No: 2, "yes": 3, 0644: 4, 1.30: 5, 2.0: 6, 0x10: 7, ~: 8, 22: 9, 1_0: 10, list: [{ off: 1 }] }',
  'out: !unsafe\n  a: "{{ b }}"\n  c: "{{ d }}"',
  'out: [!unsafe ["{{ a }}"], !!python/unicode a, !!str 1]',
  `out: ${vaultValue('old tag').replace('!vault', '!vault-encrypted')}`,
  '%YAML 1.1\n---\nout: [y, 1e3, 0o7, yes]\n...\n',
];
