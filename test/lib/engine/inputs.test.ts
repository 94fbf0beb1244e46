import { expect, test } from 'vitest';
import { createConflictTracker } from '../../../lib/engine/conflicts.ts';
import { compose, file, git, pip, yamlKeys } from '../../../lib/index.ts';

const shop = () => compose('shop', { dir: '/srv/shop' });
const venv = () => pip('/srv/venv', { requirements: '/srv/shop/requirements.txt' });

test.each([
  [file('/srv/shop/compose.yaml', { content: '' }), shop(), true],
  [yamlKeys('/srv/shop/docker-compose.yml', { values: { a: 1 } }), shop(), true],
  [file('/srv/shop/db.env', { content: '' }), shop(), true],
  [git('/srv/shop', { repo: '/srv/origin' }), shop(), true],
  [git('/srv/shop', { repo: '/srv/origin' }), venv(), true],
  [file('/srv/shop/other.txt', { content: '' }), venv(), false],
  [file('/srv/shop2/compose.yaml', { content: '' }), shop(), false],
])(
  '--check predicts a change if an earlier one writes an input of the resource (%#)',
  (earlier, resource, mayChange) => {
    const tracker = createConflictTracker([], 'shop', () => {}, { subscribe: () => {} });
    tracker.record(earlier, true);
    const predicted = [{ path: 'apply again', dependsOn: `${earlier.kind} ${earlier.id}` }];
    expect(tracker.predict(resource)).toEqual(mayChange ? predicted : []);
  },
);
