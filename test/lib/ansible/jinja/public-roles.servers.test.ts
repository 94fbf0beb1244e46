import { readdirSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { describe, expect, test } from 'vitest';
import { ansibleVersions } from '../../../support/ansible.ts';
import { differs, renderWithBoth } from './differential.ts';

const folder = process.env['KONVERGE_ANSIBLE_ROLES'] ?? '';

describe.skipIf(folder === '')('[needs KONVERGE_ANSIBLE_ROLES] the templates of public roles', () => {
  test.each(ansibleVersions)('render as in ansible-core %s, or are refused', async (version) => {
    const sets = readdirSync(folder).map((set) => resolve(folder, set));
    const results = await renderWithBoth(
      sets.flatMap((set) => readdirSync(set).map((role) => join(set, role))),
      version,
    );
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
