import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { describeWait } from '../../../lib/report/titles.ts';

const root = join(import.meta.dirname, '../../..');

/** Matches the literal id of a wait. */
const waitCall = /\b(?:waitFor|waitOnSharedHost|waitWithProgress|auxiliaryStep\('wait',)[( ]\s*(['`])(.+?)\1,/g;

function listBuiltInWaits(): readonly string[] {
  const paths = ['cluster', 'commands', 'kube', 'playbooks', 'roles'].flatMap((folder) =>
    readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' }).map((path) => join(root, folder, path)),
  );
  const sources = paths.filter((path) => path.endsWith('.ts')).map((path) => readFileSync(path, 'utf8'));
  return sources.flatMap((source) => [...source.matchAll(waitCall)].map(([, , id = '']) => id));
}

test('the id of every built-in wait can follow "waiting until"', () => {
  const ids = listBuiltInWaits();
  expect(ids.length).toBeGreaterThan(30);
  expect(ids.filter((id) => !describeWait(id).isCondition)).toEqual([]);
});

test.each([
  ['PostgreSQL accepts connections', true],
  ['deployment/a, deployment/b are rolled out', true],
  ['a new login works', true],
  ['socket', false],
  ['the API', false],
  ['http://localhost:8080/is/up', false],
  ['kube-proxy past Nodes that are down', false],
])('the id "%s" is a condition: %s', (what, isCondition) => {
  expect(describeWait(what)).toEqual({ what, isCondition });
});
