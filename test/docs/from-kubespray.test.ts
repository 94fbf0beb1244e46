import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { page, withTables } from '../../scripts/generate/kubespray-page.ts';

it('the tables of the page are those of the data: node --import tsx scripts/generate/kubespray-page.ts', () => {
  const text = readFileSync(page, 'utf8');
  expect(text).toBe(withTables(text));
  expect(text).toMatch(/^\| `kube_version` +\| `versions\.kubernetes` +\|/m);
  expect(text).toMatch(/^\| `metallb_enabled` +\|/m);
});
