import { inspect } from 'node:util';
import * as fc from 'fast-check';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { z } from 'zod';
import { jinja } from '../../../../entries/ansible.ts';
import { plannedContent, planRole } from '../../../../entries/testing.ts';
import { JinjaText } from '../../../../lib/ansible/jinja/data.ts';
import { evaluateVar } from '../../../../lib/ansible/jinja/index.ts';
import { asKonvergeError } from '../../../../lib/core/errors.ts';
import { getOwn } from '../../../../lib/core/objects.ts';
import { isSecret, reveal, secret } from '../../../../lib/core/secret.ts';
import { defineRole, file } from '../../../../lib/index.ts';
import { renderSecretTemplate, renderTemplate } from '../../../../lib/play/template.ts';
import { assertProperty, hostileText } from '../../../fuzz/property.ts';
import { expression } from './arbitraries.ts';
import { templates } from './cases.ts';
import { tempFolder } from './differential.ts';

const roleWith = (text: string) => tempFolder({ 'templates/a.j2': text, 'templates/b.j2': '\n\n{{ missing }}' });
const render = (text: string, vars = {}) => renderTemplate(roleWith(text), 'a.j2', jinja(vars));
const evaluate = (text: string, vars: Record<string, unknown> = {}) =>
  evaluateVar(new JinjaText(text, 'all.yml:1'), (name) => getOwn(vars, name), '2.17');

/** Returns the result or the error as text. */
function outcome(text: string, vars = {}) {
  try {
    return `ok ${inspect(evaluate(text, vars), { depth: null })}`;
  } catch (error) {
    const { code, message } = asKonvergeError(error);
    return `${code} ${message}`;
  }
}

describe('in a role', () => {
  const step = (text: string, vars = {}) =>
    defineRole({
      name: 'motd',
      dir: roleWith(text),
      vars: z.object({}),
      run: ({ ensure, template }) => ensure(file('/etc/motd', { content: template('a.j2', jinja(vars)) })),
    })({});

  test('a template reads the facts, and vars replace them', async () => {
    const text = '{{ ansible_os_family }} {{ ansible_distribution_version }} {{ ansible_facts.fqdn }}';
    const plan = await planRole(step(text, { ansible_fqdn: 'a.example' }), { family: 'rhel' });
    expect(plannedContent(plan, '/etc/motd')).toBe('RedHat 9.3 a.example');
  });

  test('a fact that is not known for the host refuses it', async () => {
    const plan = planRole(step('{{ ansible_distribution_release | d }}'), { family: 'rhel' });
    await expect(plan).rejects.toMatchObject({ code: 'Refused' });
  });
});

test('ansible_managed comes from ansible.cfg', () => {
  const cwd = vi.spyOn(process, 'cwd');
  onTestFinished(() => cwd.mockRestore());
  cwd.mockReturnValue(tempFolder({ 'ansible.cfg': '[defaults]\nansible_managed = Do not edit\n' }));
  expect(render('{{ ansible_managed }}')).toBe('Do not edit');
  cwd.mockReturnValue(tempFolder({ 'ansible.cfg': '[defaults]\nansible_managed = From {file}\n' }));
  expect(() => render('{{ ansible_managed }}')).toThrow('a placeholder');
});

test('without jinja(), a .j2 file with tags is bad input, and one without tags is text', () => {
  expect(() => renderTemplate(roleWith('{{ a }}'), 'a.j2', { a: 1 })).toThrow(
    expect.objectContaining({
      code: 'BadInput',
      details: expect.objectContaining({ fix: expect.stringContaining('pass jinja(vars)') }),
    }),
  );
  expect(renderTemplate(roleWith('a { b }'), 'a.j2', {})).toBe('a { b }');
});

test.each([
  ['#jinja2: trim_blocks: False\n{% if 0 %}\n{% elif a.b %}{% endif %}', /a\.j2:3: a is undefined/],
  ['\r\n{% include "b.j2" %}', /a\.j2:2: .*b\.j2:3: missing is undefined/],
  ['\n{% for a in [] %}\n{{ a }}', /a\.j2:2: endfor is missing/],
  ['\n{{ a', /a\.j2:2: the tag is not closed/],
  ['{% call a() %}{% endcall %}', /a\.j2:1: the tag call is not supported/],
  ['{{ lookup("file", "a") }}', /a\.j2:1: a lookup of a file outside the vars of an inventory/],
  ['{{ {}.constructor }}', /constructor is undefined/],
  ['{% include "a.j2" %}', /nested more than 100 deep/],
  ['{% extends "a.j2" %}', /nested more than 100 deep/],
  ['{{ "a" * 10 ** 12 }}', /limit of 5000000 steps/],
  ['{{ range(10 ** 9) }}', /limit of 5000000 steps/],
  [
    '{% set n = namespace(a="a") %}{% for i in range(99) %}{% set n.a = n.a ~ n.a %}{% endfor %}',
    /limit of 5000000 steps/,
  ],
  ['{{ 9 ** 999 ** 999 }}', /limit of 4096 bits/],
  ['{% set a = [] %}{{ a.append(a) }}{{ a }}', /nested too deeply/],
  ['{{ ("a" * 60) is match("(a+)+b") }}', /limit of 2000 ms/],
])('%j is an error', (text, message) => expect(() => render(text)).toThrow(message));

test('large and deeply nested files are refused', () => {
  expect(() => render('a'.repeat(2 ** 24 + 1))).toThrow('limit of 16 MiB');
  expect(() => render(`{{ ${'('.repeat(20_000)} }}`)).toThrow(/a\.j2:1: .*nested too deeply/);
});

test('a cycle of vars is reported with its places', () => {
  expect(() => evaluate('{{ a }}', { a: new JinjaText('x{{ a }}', 'web.yml:2') })).toThrow(
    'all.yml:1: web.yml:2: a refers to itself',
  );
});

describe('secrets', () => {
  // Too short for redaction, which would hide a leak from these tests.
  const password = secret('qzq');

  test('only a secret template may read one', () => {
    expect(render('{{ a }}', { a: 1, password })).toBe('1');
    expect(() => render('{{ db | length }}', { db: { password } })).toThrow('a plain template cannot read a secret');
    expect(reveal(renderSecretTemplate(roleWith('{{ password | upper }}'), 'a.j2', jinja({ password })))).toBe('QZQ');
  });

  test('the mask of one is refused', () => {
    expect(() => render('{{ a | hash }}', { a: JSON.stringify(password) })).toThrow('the mask of a secret');
  });

  test('a reference to a list keeps its other values plain', () => {
    expect(evaluate('{{ users }}', { users: [{ id: 1, password }] })).toEqual([
      { id: 1, password: expect.toSatisfy(isSecret) },
    ]);
  });

  test('the environment is secret', () => {
    expect(isSecret(evaluate('{{ lookup("env", "PATH") }}'))).toBe(true);
  });

  test('no result or error shows one', () =>
    assertProperty([expression], (text) => {
      const usingSecret = text.replaceAll(/'[^']*'|\b(?:port|ratio|words|users|codes|json|alias)\b/g, 'password');
      expect(outcome(`{{ ${usingSecret} }}`, { password })).not.toMatch(/qzq/i);
    }));
});

test('a damaged template gives a result or an error with its place', () =>
  assertProperty(
    [fc.constantFrom(...templates), fc.nat(150), fc.nat(9), hostileText(3)],
    (text, at, removed, added) => {
      expect(outcome(text.slice(0, at) + added + text.slice(at + removed))).toMatch(/^(?:ok |BadInput all\.yml:1: )/);
    },
  ));

test('text in a var is never evaluated', () =>
  assertProperty([hostileText()], (text) => {
    expect(evaluate('<{{ text }}>', { text })).toBe(`<${text}>`);
  }));
