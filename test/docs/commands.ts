import { existsSync } from 'node:fs';
import { commandsIn, pages, textOf } from './markdown.ts';

/** Commands that are not run against the lab as they stand, and what runs them. */
export const elsewhere: readonly (readonly [RegExp, string])[] = [
  [/^npm ci && npm (run demo|test)$/, 'the demo; .ci/run'],
  [/^npm run demo$/, 'the demo'],
  [/^npm run bench -- /, 'whoever measures: it needs a machine with nothing else to do'],
  [/^npm run lab -- (up|down|status|shell|reset|stop|start|snapshot|prune|vm)\b/, 'ring e and the drills'],
  [/^npm (init|install) /, 'test/docs/writing.test.ts installs the package its own way'],
  [/^npx tsx --test .*roles\/journald\//, 'test/docs/writing.test.ts, where that role is'],
  [/^npm ci && npm pack$/, 'ring/package.test.ts'],
  [/^npx tsx playbooks\/logs\.ts /, 'test/docs/writing.test.ts, where that playbook is'],
  [/--inventory inventory\/(mycluster|prod)\//, 'test/inventory/ansible, which has such inventories'],
  [/playbooks\/(import-kubespray|init)\.ts/, 'test/inventory/ansible and test/cli'],
  [/playbooks\/(remove|reset|upgrade|renew)\.ts/, 'the drills of these names: they end or change the cluster'],
  [/playbooks\/restore\.ts/, 'drills/restore.test.ts, with a backup that exists'],
  [/playbooks\/(bundle|mirror)\.ts/, 'test/bundle; they need the internet, or a bundle'],
  [/variants\/bundled\.ts/, 'drills/bundle.test.ts, with the bundle that it needs'],
  [/^scp -r bundle/, 'nobody: it copies to a host that is only an example'],
  [/playbooks\/secrets\.ts/, 'test/secrets, with keys and files of its own'],
];

/** Every command that the documentation shows. */
export const shown = pages().flatMap((page) => commandsIn(textOf(page)).map((command) => ({ page, command })));
/** Has a playbook here, and may be run against the lab. */
export const isOurs = (command: string): boolean =>
  existsSync(/playbooks\/[\w-]+\.ts/.exec(command)?.[0] ?? '') && !elsewhere.some(([pattern]) => pattern.test(command));
