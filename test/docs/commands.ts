import { existsSync } from 'node:fs';
import { commandsIn, pages, textOf } from './markdown.ts';

/** The start of a command that runs one of these playbooks: by name, or by its file in a clone. */
export const running = (...names: readonly string[]): RegExp =>
  new RegExp(`(?:npx konverge |playbooks/)(${names.join('|')})(?:\\.ts)?(?= |$)`);
export const anyPlaybook = running('[a-z][a-z-]*');

/** Commands that are not run against the lab as they stand, and what runs them. */
export const elsewhere: readonly (readonly [RegExp, string])[] = [
  [/^npm ci && npm (run demo|test)$/, 'the demo; .ci/run'],
  [/^npm ci && npm run test:unit$/, 'npm run check:quick; npm test runs the same files'],
  [/^npm run demo$/, 'the demo'],
  [/^npm run bench -- /, 'whoever measures: it needs a machine with nothing else to do'],
  [/^npm run lab -- (up|down|status|shell|reset|stop|start|snapshot|prune|vm)\b/, 'ring e and the drills'],
  [/^npm (init|install) /, 'test/docs/writing.test.ts installs the package its own way'],
  [/^npx tsx --test .*roles\/journald\//, 'test/docs/writing.test.ts, where that role is'],
  [/^npm ci && npm pack$/, 'test/package'],
  [/^npx (tsc|konverge --(help|version))$/, 'test/package'],
  [/^npx konverge logs /, 'test/docs/writing.test.ts, where that playbook is'],
  [/--inventory inventory\/(mycluster|prod)\//, 'test/lib/ansible, which has such inventories'],
  [running('import-kubespray', 'init'), 'test/lib/ansible and test/lib/cli'],
  [
    running('remove', 'reset', 'upgrade', 'renew', 'defrag'),
    'the drills of these names: they end or change the cluster',
  ],
  [running('restore'), 'drills/restore.test.ts, with a backup that exists'],
  [running('bundle', 'mirror'), 'test/lib/bundle; they need the internet, or a bundle'],
  [/variants\/bundled\.ts/, 'drills/bundle.test.ts, with the bundle that it needs'],
  [/^scp -r bundle/, 'nobody: it copies to a host that is only an example'],
  [running('secrets'), 'test/lib/secrets, with keys and files of its own'],
];

/** Every command that the documentation shows. */
export const shown = pages().flatMap((page) => commandsIn(textOf(page)).map((command) => ({ page, command })));
/** Has a playbook here, and may be run against the lab. */
export const isOurs = (command: string): boolean =>
  existsSync(`playbooks/${anyPlaybook.exec(command)?.[1] ?? ''}.ts`) &&
  !elsewhere.some(([pattern]) => pattern.test(command));
