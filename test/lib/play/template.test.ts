import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { isSecret, reveal, secret } from '../../../lib/core/secret.ts';
import { renderSecretTemplate, renderTemplate } from '../../../lib/play/template.ts';

const dir = join(import.meta.dirname, '../../fixtures/role');
const render = (data: object): string => renderTemplate(dir, 'plain.ejs', { list: [], ...data });

describe('template', () => {
  it('does not escape HTML', () => expect(render({ a: `"<&>'`, list: [1, 'b'] })).toBe(`a "<&>'\nx 1\nx b\n`));
  it.each([
    ['undefined', undefined],
    ['null', null],
    ['an object', {}],
    ['an array', []],
    ['a secret', secret('hush-hush-hush')],
  ])('refuses %s', (_, a) => {
    expect(() => render({ a })).toThrow(/template plain\.ejs: plain\.ejs:1: /);
  });
  it('reports an undefined variable with its line', () => {
    expect(() => renderTemplate(dir, 'plain.ejs', {})).toThrow(/plain\.ejs:1: a is not defined/);
  });
  it('names a template that is in files/', () => {
    const role = mkdtempSync(join(tmpdir(), 'konverge-template-'));
    onTestFinished(() => rmSync(role, { recursive: true }));
    mkdirSync(join(role, 'files'));
    writeFileSync(join(role, 'files/x.ejs'), 'text');
    expect(() => renderTemplate(role, 'x.ejs', {})).toThrow(
      expect.objectContaining({
        details: expect.objectContaining({ fix: expect.stringContaining("'../files/x.ejs'") }),
      }),
    );
    expect(renderTemplate(role, '../files/x.ejs', {})).toBe('text');
  });
  it('renders LF from templates with CRLF, and keeps a CR in a value', () => {
    const role = mkdtempSync(join(tmpdir(), 'konverge-template-'));
    mkdirSync(join(role, 'templates'));
    writeFileSync(join(role, 'templates/x.ejs'), "\uFEFF#!/bin/sh\r\n<%- include('y') -%>\r\n<%= a %>\r\n");
    writeFileSync(join(role, 'templates/y.ejs'), 'included\r\n');
    expect(renderTemplate(role, 'x.ejs', { a: '1\r\n2' })).toBe('#!/bin/sh\nincluded\n1\r\n2\n');
    rmSync(role, { recursive: true });
  });
  it('reports a compile error in one line', () => {
    const broken = mkdtempSync(join(tmpdir(), 'konverge-template-'));
    mkdirSync(join(broken, 'templates'));
    writeFileSync(join(broken, 'templates/x.ejs'), 'a\n<% if (x { %>b<% } %>\n');
    expect(() => renderTemplate(broken, 'x.ejs', {})).toThrow(/^template x\.ejs does not compile: [^\n]+$/);
    rmSync(broken, { recursive: true });
  });
  it('reports a missing template file', () =>
    expect(() => renderTemplate(dir, 'gone.ejs', {})).toThrow(/gone\.ejs cannot be read/));
  it('returns a secret from renderSecretTemplate', () => {
    const text = renderSecretTemplate(dir, 'plain.ejs', { a: secret('hush-hush-hush'), list: [] });
    expect(isSecret(text)).toBe(true);
    expect(reveal(text)).toBe('a hush-hush-hush\n');
  });
});
