import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { clusterVars } from '../../cluster/schema/index.ts';
import { page, withVars } from '../../scripts/generate/vars-page.ts';

it('the page has every var as the schema describes it: node --import tsx scripts/generate/vars-page.ts', () => {
  const text = readFileSync(page, 'utf8');
  expect(text).toBe(withVars(text));
  for (const name of Object.keys(clusterVars.shape)) expect(text).toMatch(new RegExp(`^\\| \`${name}[.\`*]`, 'm'));
});

it('a page without its markers is an error', () => {
  expect(() => withVars('# Vars\n')).toThrow('lacks its markers');
});
