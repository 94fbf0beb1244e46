import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { compose } from '../../../lib/index.ts';
import { formatSections } from '../../../lib/script/sections.ts';
import { noPriorChanges } from '../../support/resource-harness.ts';
import { fixture } from './fixtures.ts';

const read = (engine: string) => JSON.parse(readFileSync(fixture(`c7a1e1a1/compose-${engine}.json`), 'utf8'));

function changesOf(outputs: Record<string, string>, env = {}) {
  const shop = compose('shop', { dir: '/srv/shop', env });
  return shop.diff(shop.probe.parse(Buffer.from(formatSections(outputs))), noPriorChanges).map(({ path }) => path);
}

test('a Podman project of 0.13 is up to date until one of its files changes', () => {
  const outputs = read('podman');
  const recreated = ['recreate shop_db_1', 'recreate shop_web_1'];
  expect(changesOf(outputs)).toEqual([]);
  expect(changesOf({ ...outputs, files: '' })).toEqual(recreated);
  expect(changesOf({ ...outputs, former: `${outputs.former}    user: ada\n` })).toEqual(recreated);
});

test('a service that was deleted since 0.13 is removed, and one of an inactive profile stays', () => {
  const outputs = read('podman');
  const project = outputs.project.replace(/,\n {4}"db": \{[^}]*\}/, '').replace('\nshop_db_1\n', '\n');
  const changesWith = (former: string) => changesOf({ ...outputs, project, former });
  expect(changesWith(outputs.former.replace(/ {2}db:.*/s, ''))).toEqual(['remove shop_db_1', 'recreate shop_web_1']);
  expect(changesWith(`${outputs.former}    profiles: [db]\n`)).toEqual(['recreate shop_web_1']);
});

test('a Docker project of 0.13 is up to date, also without the dry run that docker-compose 1 lacks', () => {
  const outputs = read('docker');
  const env = { DOCKER_HOST: 'unix:///run/engine.sock', DOCKER_CONFIG: '/srv/docker' };
  const project = outputs.project.replace(/planned.*/s, '');
  const changesWith = (text: string) => changesOf({ ...outputs, project: text }, env);
  expect(changesWith(project)).toEqual([]);
  expect(changesWith(project.replace('red', 'blue'))).toEqual(['apply the configuration']);
  expect(changesWith(project.replace(/^db.*\n/, ''))).toEqual(['apply the configuration']);
});
