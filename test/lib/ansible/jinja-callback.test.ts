import { expect, test } from 'vitest';
import { jinja } from '../../../entries/ansible.ts';
import { TemplateRenderer } from '../../../lib/play/template.ts';

test('jinja can be the callback of map, which also passes an index', () => {
  expect([{ a: 1 }, { a: 2 }].map(jinja)).toEqual([expect.any(TemplateRenderer), expect.any(TemplateRenderer)]);
});
