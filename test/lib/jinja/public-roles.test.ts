import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { describeUpstream, upstreamPath } from '../../support/upstream.ts';
import { differs, renderWithBoth } from './differential.ts';

describeUpstream('the templates of public roles', () => {
  test('render as in Ansible, or are refused', async () => {
    const sets = ['first', 'second'].map((set) => upstreamPath(`ansible-roles/${set}`));
    const results = await renderWithBoth(sets.flatMap((set) => readdirSync(set).map((role) => join(set, role))));
    // Ansible fails on templates that need the vars of a task or loop.
    const valid = results.filter(({ ansible }) => ansible !== undefined);
    const identical = valid.filter(({ ansible, konverge }) => ansible === konverge);
    for (const set of sets) {
      const count = (list: typeof results) => list.filter(({ path }) => path.startsWith(set)).length;
      console.info(`${set}: ${count(results)} templates, ${count(valid)} valid, ${count(identical)} identical`);
    }
    expect(results.filter(differs)).toEqual([]);
    expect(valid.length).toBeGreaterThanOrEqual(100);
    expect(identical.length / valid.length).toBeGreaterThanOrEqual(0.9);
  });
});
