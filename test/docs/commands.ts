import { existsSync } from 'node:fs';
import { commandsIn, pages, textOf } from './markdown.ts';

/** Returns a pattern for the start of a command that runs one of these playbooks, by name or by its file in a clone. */
export const running = (...names: readonly string[]): RegExp =>
  new RegExp(`(?:npx konverge |playbooks/)(${names.join('|')})(?:\\.ts)?(?= |$)`);
export const anyPlaybook = running('[a-z][a-z-]*');

/**
 * Documented playbook commands that the lab does not run. test/package runs those of the user manual in a starter
 * project, where they stop before any connection. Other tests cover these playbooks with their own arguments.
 */
const skippedInLab: readonly RegExp[] = [
  // These use no lab hosts, and write local files or need an example inventory.
  running('import-kubespray', 'init', 'secrets'),
  /--inventory inventory\/(mycluster|prod)\//,
  // This needs the extended playbook of its page; see playbooks.test.ts.
  /--tags motd$/,
  // These disrupt or destroy the cluster; see test/faults.
  running('remove', 'reset', 'upgrade', 'patch', 'renew', 'defrag', 'restore', 'rotate-key'),
  // This needs a cluster with the profile; see test/faults/cis.test.ts.
  running('cis'),
  // These need internet access or a bundle; see test/lib/bundle and test/faults/bundle.test.ts.
  running('lock', 'bundle', 'mirror'),
  /variants\/bundled\.ts/,
  // These need an issuer, or take time; see test/faults/access.test.ts.
  /kubeconfig --(user|oidc)/,
];

/** The npm, npx and node commands in the code blocks of all pages. Others, such as kubectl and scp, are not tested. */
export const shown = pages().flatMap((page) => commandsIn(textOf(page)).map((command) => ({ page, command })));

/** Returns whether the command runs a built-in playbook and may be run against the lab. */
export const isOurs = (command: string): boolean =>
  existsSync(`playbooks/${anyPlaybook.exec(command)?.[1] ?? ''}.ts`) &&
  !skippedInLab.some((pattern) => pattern.test(command));
