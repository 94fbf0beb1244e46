import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import {
  commonFlags,
  type FlagSpecs,
  parseArguments,
  refuseArguments,
  singleArgument,
} from '../../lib/cli/arguments.ts';
import { formatHelp } from '../../lib/cli/help.ts';
import { type Command, findUpwards, packageRoot, print } from '../../lib/cli/program.ts';
import { buildProjectManifest, type ProjectManifest } from '../../lib/cli/project-manifest.ts';
import { badInput } from '../../lib/core/errors.ts';
import { quote } from '../../lib/script/sh.ts';
import { type AnsibleFiles, buildAnsibleFiles } from './ansible-files.ts';
import { findRepository, type RepositoryFlags } from './ansible-repository.ts';
import { buildClusterFiles, type ClusterFiles, type Files, type InitOptions } from './cluster-files.ts';
import { adviseOnBuild, adviseOnIgnored, formatInstallCommand, protectExistingCode } from './existing-code.ts';
import { type ClusterFlags, clusterFlags } from './flags.ts';
import { buildDiscoveredFiles } from './from-cluster.ts';

export const initFlags = {
  plain: { type: 'boolean', about: 'create a project without Kubernetes, with an example role' },
  inventory: {
    type: 'string',
    short: 'i',
    multiple: true,
    placeholder: 'PATH',
    example: '--inventory inventories/staging',
    about: 'with --plain: the Ansible inventory to use; repeatable',
  },
  playbook: {
    type: 'string',
    once: true,
    placeholder: 'PATH',
    example: '--playbook deploy.yml',
    about: 'with --plain: the Ansible playbook to run',
  },
  ...commonFlags,
} as const satisfies FlagSpecs;

const initHelp = formatHelp({
  usage:
    'npx konverge init [DIR] --control-plane HOSTS [--workers HOSTS] [options]\n       npx konverge init [DIR] --from HOST [options]\n       npx konverge init DIR\n       npx konverge init [DIR] --plain [--inventory PATH] [--playbook PATH]',
  description: `Create a project in DIR: hosts.ts, group_vars/all.yaml, playbooks/site.ts and
supporting files. Existing files are kept, and missing entries are added to an
existing package.json. Only --from contacts hosts, and it changes none.

HOSTS is a comma-separated list of IPv4 addresses, DNS names or NAME=ADDRESS.
The name becomes the machine's hostname: by default cp1 or worker1 for an
address, and the first label of a DNS name. DIR defaults to the current
directory. Without --control-plane, the project has example hosts.

In an Ansible repository, --plain creates a project that reads its inventory
and runs its playbook. It writes no file that Ansible reads.`,
  options: { 'Cluster options': clusterFlags, Options: initFlags },
});

const starters = {
  cluster: { folder: 'starter/cluster', ignored: '/backups/\n/kubeconfig\n/kubeconfig.part\n' },
  plain: { folder: 'starter/plain', ignored: '' },
};

export const createInitCommand =
  (options: InitOptions): Command =>
  async (args) => {
    const { values, positionals } = parseArguments(args, { ...clusterFlags, ...initFlags });
    if (values.help === true) return print(initHelp);
    const hasHosts = describesCluster(values);
    const folder =
      values.plain === true && positionals.length === 0 ? process.cwd() : resolveFolder(positionals, hasHosts);
    const manifest = buildProjectManifest(folder, packageRoot);
    const starter = values.plain === true ? starters.plain : starters.cluster;
    const files = new Map([
      ...readStarterFiles(join(packageRoot, starter.folder)),
      ['.gitattributes', '* text=auto eol=lf\n'] as const,
      ['.gitignore', `node_modules\n.konverge/\n${starter.ignored}`] as const,
    ]);
    for (const path of protectExistingCode(folder, manifest.wasModule)) files.delete(path);
    const configFolder = findUpwards(folder, 'tsconfig.json');
    const finish = async (report: readonly string[], next: readonly string[]): Promise<number> => {
      const written = [...report, writeManifest(folder, manifest), ''];
      const ignored = adviseOnIgnored(folder, files.get('.gitignore') ?? '');
      return print([...written, ...ignored, ...(await adviseOnBuild(folder, configFolder)), ...next].join('\n'));
    };
    const repository = readRepository(folder, values, files);
    if (repository !== undefined)
      return finish(initInRepository(folder, repository), [
        'Next, run:',
        ...formatCommands(folder, manifest, 'site --list-hosts'),
      ]);
    const build = values.from === undefined ? buildClusterFiles : buildDiscoveredFiles;
    const cluster = hasHosts ? await build(values, files, options) : undefined;
    const outdated = findUneditedFiles(folder, files, cluster?.files ?? new Map());
    const report = [...new Map([...files, ...(cluster?.files ?? [])])].map(([path, text]) =>
      writeFile(join(folder, path), text, outdated.includes(path)),
    );
    const summary = cluster === undefined ? [] : formatCluster(cluster);
    const next = hasHosts
      ? ['Next, run:', ...formatCommands(folder, manifest, values.from === undefined ? 'site' : 'adopt --check')]
      : [
          'Next, set the addresses of your hosts in hosts.ts, then run:',
          ...formatCommands(folder, manifest, 'site --validate'),
        ];
    return finish(report, [...summary, ...next]);
  };

interface RepositoryProject extends AnsibleFiles {
  readonly inventories: readonly string[];
}

/** Returns the project for an Ansible repository, or undefined if the folder is none. @throws BadInput */
function readRepository(
  folder: string,
  flags: RepositoryFlags & { readonly plain?: boolean },
  plainFiles: Files,
): RepositoryProject | undefined {
  const flag = ['inventory', 'playbook'].find((name) => name in flags);
  if (flag !== undefined && flags.plain !== true)
    throw badInput(`--${flag} needs --plain`, { fix: 'add it, or use npx konverge import-kubespray for a cluster' });
  const repository = flags.plain === true ? findRepository(folder, flags) : undefined;
  if (repository === undefined) return undefined;
  // The other files of a plain project could change what Ansible or git does.
  const shared = [...plainFiles].filter(([path]) => ['.gitignore', 'register.ts', 'tsconfig.json'].includes(path));
  const starter = new Map([...readStarterFiles(join(packageRoot, 'starter/ansible')), ...shared]);
  const { inventories, playbook } = repository;
  return { inventories, ...buildAnsibleFiles(folder, inventories, playbook, starter) };
}

/** Adds a project to an Ansible repository, and returns the lines of the report. */
function initInRepository(folder: string, { inventories, files, notes }: RepositoryProject): readonly string[] {
  const report = [...files].map(([path, text]) => writeFile(join(folder, path), text));
  return [
    `Ansible inventory: ${inventories.map((path) => relative(process.cwd(), path)).join(', ')}`,
    ...notes,
    ...report,
  ];
}

/** @throws BadInput if the flags describe a cluster only in part */
function describesCluster(values: ClusterFlags & { readonly plain?: boolean }): boolean {
  const flag = Object.keys(clusterFlags).find((name) => name in values);
  if (flag === undefined) return false;
  if (values.plain === true)
    throw badInput(`--${flag} describes a cluster, but --plain creates a project without one`, {
      fix: 'remove one of them',
    });
  if (values['control-plane'] !== undefined || values.from !== undefined) return true;
  throw badInput(`--${flag} needs --control-plane`, {
    fix: `add, for example, ${clusterFlags['control-plane'].example}`,
  });
}

function resolveFolder(positionals: readonly string[], hasHosts: boolean): string {
  if (!hasHosts) {
    const fix =
      'run, for example, npx konverge init --control-plane 10.0.0.1, or npx konverge init . for example hosts';
    return resolve(singleArgument(positionals, 'missing project directory', fix));
  }
  // After `--control-plane a b`, b would become the directory.
  const [folder = '.', ...extra] = positionals;
  const looksLikeHost = /^[^/.][^/]*[.=,][^/]*$/.test(folder) && !existsSync(folder);
  refuseArguments(
    looksLikeHost ? positionals : extra,
    'separate hosts with commas and no spaces; write a new directory as ./NAME',
  );
  return resolve(folder);
}

/**
 * Returns the paths that still have the starter's text and get a new one.
 * @throws BadInput if a file has any other text, because keeping it would ignore the flags
 */
function findUneditedFiles(folder: string, starter: Files, wanted: Files): readonly string[] {
  return [...wanted].flatMap(([path, text]) => {
    const file = join(folder, path);
    const existing = existsSync(file) ? readFileSync(file, 'utf8') : text;
    if (existing === text) return [];
    if (existing === starter.get(path)) return [path];
    throw badInput(`${relative(process.cwd(), file)} exists with other content, so nothing was written`, {
      fix: 'edit that file instead, delete it, or pass another directory',
    });
  });
}

function formatCluster({ hosts: { hosts, groups }, notes, problems }: ClusterFiles): readonly string[] {
  const width = Math.max(...hosts.map(({ name }) => name.length));
  const groupsOf = (host: string): string =>
    Object.entries(groups)
      .flatMap(([group, names]) => (names.includes(host) ? group : []))
      .join(', ');
  return [
    'Each name becomes the hostname of its machine:',
    ...hosts.map(({ name, address }) => `  ${name.padEnd(width)}  ${address} (${groupsOf(name)})`),
    ...(notes.length === 0 ? [] : ['', 'Notes:', ...notes]),
    ...(problems.length === 0 ? [] : ['', 'Correct these before the adoption:', ...problems]),
    '',
  ];
}

function readStarterFiles(starter: string): Files {
  const files = readdirSync(starter, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
  const paths = files.map((entry) => join(entry.parentPath, entry.name)).toSorted();
  return new Map(paths.map((path) => [relative(starter, path), readFileSync(path, 'utf8')]));
}

/** Writes the file unless it exists and is to be kept, and returns a line for the report. */
function writeFile(path: string, text: string, replace = false): string {
  const displayPath = relative(process.cwd(), path);
  if (!replace && existsSync(path)) return `  kept     ${displayPath}`;
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text, { flag: replace ? 'w' : 'wx' });
  return `  written  ${displayPath}`;
}

function writeManifest(folder: string, { text, added }: ProjectManifest): string {
  const path = join(folder, 'package.json');
  if (!existsSync(path)) return writeFile(path, text);
  const displayPath = relative(process.cwd(), path);
  if (added.length === 0) return `  kept     ${displayPath}`;
  writeFileSync(path, text);
  return `  updated  ${displayPath}: added ${added.join(', ')}`;
}

function formatCommands(folder: string, { packages }: ProjectManifest, command: string): readonly string[] {
  const isInstalled = packages.every((name) => existsSync(join(folder, 'node_modules', name)));
  return [
    ...(folder === process.cwd() ? [] : [`  cd ${quote(relative(process.cwd(), folder))}`]),
    ...(isInstalled ? [] : [`  ${formatInstallCommand(folder)}`]),
    `  npx konverge ${command}`,
  ];
}
