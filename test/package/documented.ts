import { commandsIn, pages, textOf } from '../docs/markdown.ts';
import { consoleOf, filesOf } from '../docs/pages.ts';

// The example of a container pulls an image from the internet. container.servers.test.ts runs it with a local one.
/** Matches commands for a clone or its lab, and installations, which the package test runs with real paths. */
const notForProjects = /^npm |test\/lab\/|container\.test\.ts/;

/** The pages of the user manual, each with its commands in order. */
export const documented = pages()
  .filter((page) => /^(README\.md$|starter\/cluster\/|docs\/(?!examples\/))/.test(page))
  // This tutorial starts from a project without a cluster, and has a test of its own.
  .filter((page) => page !== 'docs/deploy-an-application.md')
  .map((page) => ({ page, commands: commandsIn(textOf(page)).filter((command) => !notForProjects.test(command)) }))
  .filter(({ commands }) => commands.length > 0);

/** The Kubespray inventory that the docs assume. Its workers must be the starter's example hosts, so that no command connects, and no add-on may need `lock`. */
export const kubesprayFiles = new Map([
  [
    'inventory/mycluster/inventory.ini',
    `[kube_control_plane]
node1 ansible_host=192.0.2.31
[etcd]
node1
[kube_node]
worker1 ansible_host=192.0.2.21
worker2 ansible_host=192.0.2.22
`,
  ],
  [
    'inventory/mycluster/group_vars/all.yml',
    'loadbalancer_apiserver: { address: 192.0.2.30, port: 8443 }\nenable_nodelocaldns: false\n',
  ],
]);

/** `lock`, `releases --check` and `bundle` download from the internet and `init --from` needs a cluster, so only their flags are parsed here. */
export const offline = (command: string): string =>
  /konverge (lock\b|releases .*--check|bundle .*--for |init --from )/.test(command) ? `${command} --help` : command;

/** Commands that need a terminal, an earlier run on real hosts, a bundle or a ported role, with the error that each gives without it. */
const missingInput: readonly (readonly [RegExp, RegExp])[] = [
  [/ --resume/, /no previous run of site/],
  [/ --tags motd/, /tag.*motd/],
  [/ --step/, /--step requires a terminal/],
  [/ --plan /, /--plan plan\.json cannot be read/],
  [/konverge restore (?!--member)/, /--from \S+ cannot be read/],
  [/konverge bundle .*--verify/, /is not a complete bundle/],
  [/konverge mirror/, /no host of the inventory serves a bundle/],
  [/konverge scaffold-role /, /not in an Ansible repository/],
];

const needsNoHosts =
  /--(validate|list-\w+|show-vars|help|version)\b|konverge (init|secrets|releases|import-kubespray)\b|^npx (tsc|tsx --test)/;

const exampleAddresses = /still has example addresses/;

/** Returns the error that the command must give in a starter project, or undefined if it must succeed. */
export function expectedError(command: string, page: string): RegExp | undefined {
  const shown = consoleOf(textOf(page)).find((example) => example.command === command);
  if (shown?.prints.startsWith('✖ 1 problem in the inventory')) return /^✖ 1 problem in the inventory/m;
  if (needsNoHosts.test(command)) return undefined;
  return missingInput.find(([pattern]) => pattern.test(command))?.[1] ?? exampleAddresses;
}

/** Whether the page adds no file, and each of its commands only reads the project or is refused for its example addresses. */
export function leavesProjectUnchanged(page: string, commands: readonly string[]): boolean {
  const onlyReads = /--(validate|list-\w+|show-vars|help)\b/;
  const changesNothing = (command: string): boolean =>
    !/[>|;&]/.test(command) && (onlyReads.test(command) || expectedError(command, page) === exampleAddresses);
  return filesOf(textOf(page)).size === 0 && commands.map(offline).every(changesNothing);
}
