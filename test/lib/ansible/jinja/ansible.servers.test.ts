import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { ansibleFacts } from '../../../../lib/ansible/jinja/facts.ts';
import { selectRules } from '../../../../lib/ansible/version.ts';
import { seed } from '../../../fuzz/property.ts';
import { ansibleVersions } from '../../../support/ansible.ts';
import { expression, regexCall, serialization, whitespaceTemplate } from './arbitraries.ts';
import {
  defaults,
  edgeTemplates,
  edgeVars,
  nativeTemplates,
  nativeVars,
  olderTemplates,
  partials,
  refusals,
  templates,
  vars,
} from './cases.ts';
import { differs, renderWithBoth, tempFolder } from './differential.ts';

const numRuns = Number(process.env['KONVERGE_RUNS'] ?? 30);
const sample = (arbitrary: fc.Arbitrary<string>) => fc.sample(arbitrary, { seed, numRuns });
const printed = (text: string) => `{{ ${text} }}`;

test.each(ansibleVersions)(
  `templates and vars give the result of ansible-core %s, or are refused (seed ${seed})`,
  async (version) => {
    const isNative = selectRules(version) === '2.19';
    const supportedVars = [...vars, ...(isNative ? nativeVars : [])];
    const values = [
      ...supportedVars,
      ...edgeVars,
      ...(await fc.sample(expression, { seed: seed + 1, numRuns })).map(printed),
    ];
    // The list shows the type of the value.
    const readers = values.map(
      (value, i) => `{{ [var${i} | default('undefined')] }}{% raw %} from ${value}{% endraw %}`,
    );
    const facts = Object.keys(ansibleFacts).concat(
      ['address', 'prefix', 'interface', 'macaddress'].map((key) => `default_ipv4.${key}`),
    );
    const groups = {
      supported: [
        ...templates,
        ...(isNative ? nativeTemplates : olderTemplates),
        ...readers.slice(0, supportedVars.length),
      ],
      refused: refusals,
      facts: facts.map((name) => `{{ [ansible_${name}, ansible_facts.${name}] }}`),
      generated: [
        ...(await Promise.all([expression, serialization, regexCall].map(sample))).flat().map(printed),
        ...(await sample(whitespaceTemplate)),
        ...edgeTemplates,
        ...(isNative ? olderTemplates : nativeTemplates),
        ...readers.slice(supportedVars.length),
      ],
    };
    const files = Object.entries(groups).flatMap(([group, texts]) => texts.map((text, i) => [`${group}/${i}`, text]));
    const role = tempFolder({
      'defaults/main.yml': defaults + values.map((value, i) => `var${i}: ${JSON.stringify(value)}\n`).join(''),
      ...Object.fromEntries([...files, ...Object.entries(partials)].map(([name, text]) => [`templates/${name}`, text])),
    });

    const results = (await renderWithBoth([role], version)).map((result) => ({
      ...result,
      source: readFileSync(result.path, 'utf8'),
    }));
    const of = (group: keyof typeof groups) =>
      results.filter(({ path }) => path.startsWith(join(role, 'templates', group)));
    expect.soft(results.filter(differs)).toEqual([]);
    expect.soft(of('supported').filter(({ error }) => error)).toEqual([]);
    expect(of('refused').filter(({ error }) => !error)).toEqual([]);
    for (const group of ['facts', 'generated'] as const)
      expect(of(group).filter(({ error }) => !error).length).toBeGreaterThan(groups[group].length / 2);
  },
);
