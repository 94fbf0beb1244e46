import { existsSync, realpathSync, writeFileSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { noConventions } from '../../lib/ansible/conventions.ts';
import type { RoleOutline } from '../../lib/ansible/steps/events.ts';
import { readOutline } from '../../lib/ansible/steps/outline.ts';
import { commonFlags, type FlagSpecs, parseArguments, singleArgument } from '../../lib/cli/arguments.ts';
import { findInventory } from '../../lib/cli/find-inventory.ts';
import { formatHelp } from '../../lib/cli/help.ts';
import { inventoryFlags } from '../../lib/cli/host-flags.ts';
import { loadCliInventoryQuietly, readVarsArguments } from '../../lib/cli/inventory.ts';
import { type Command, print } from '../../lib/cli/program.ts';
import { badInput } from '../../lib/core/errors.ts';
import { readTextFile } from '../../lib/core/input-file.ts';
import { decodeForRewrite, requireText } from '../../lib/core/text.ts';
import type { Invocation } from '../../lib/engine/invocation.ts';
import { buildPlays, listRoleVarsEntries, type PortPlays } from './plays.ts';
import { buildRoleFile } from './role-file.ts';
import { listSchemaLines } from './schema.ts';
import { indent, type PortNames, toLiteral, toPortNames } from './source-text.ts';
import {
  addImport,
  addPlays,
  addRoleVars,
  formatImport,
  importRoleVars,
  leaveOut,
  listPlaybookCalls,
} from './wiring.ts';

const defaultPlaybook = 'playbooks/site.ts';

const flags = {
  into: {
    type: 'string',
    once: true,
    placeholder: 'FILE',
    example: '--into playbooks/web.ts',
    about: `the playbook with the Ansible step (default: ${defaultPlaybook})`,
  },
  var: inventoryFlags.var,
  ...commonFlags,
} as const satisfies FlagSpecs;

const help = formatHelp({
  usage: 'npx konverge scaffold-role ROLE [options]',
  description: `Start the port of an Ansible role. Writes index.ts in the role's directory, with
the schema of its vars, its tags, and each task as a comment. Adds the port to
hosts.ts and the playbook, and leaves the role out of the Ansible step.

It converts no task, and contacts no host. The port refuses to run until you
have finished it.`,
  options: { Options: flags },
});

export const scaffoldCommand: Command = async (args, program) => {
  const { values, positionals } = parseArguments(args, flags);
  if (values.help === true) return print(help);
  const name = singleArgument(
    positionals,
    'missing role',
    'name it as the playbook does: npx konverge scaffold-role motd',
  );
  const vars = values.var ?? [];
  const inventory = await loadCliInventoryQuietly(
    { inventory: undefined, vars, offline: true, lookupHosts: [], conventions: noConventions },
    program,
  );
  const repository = inventory.source?.repository;
  if (repository === undefined)
    throw badInput('this project is not in an Ansible repository', {
      fix: 'run npx konverge init --plain there, or pass `repository` to fromAnsible',
    });
  const site = resolve(values.into ?? join(inventory.folder, defaultPlaybook));
  const uses = await findUses(name, site, { inventory, vars: await readVarsArguments(vars) });
  const role = uses.map((use) => use.role).reduce(mergeOutlines);
  const file = locatePort(role, repository.folder);
  const names = toPortNames(name);
  const targets = { groups: repository.mapping, hosts: inventory.hosts.map((host) => host.name) };
  const schema = listSchemaLines(role, inventory);
  const steps = uses.map((use) => ({ ...use, plays: buildPlays(use.role, names, targets) }));
  const port: Port = {
    name,
    names,
    file,
    hosts: findInventory(undefined, program),
    site,
    steps,
    entries: listRoleVarsEntries(role.uses, names),
  };
  const edits = buildEdits(port);
  writeFileSync(file, buildRoleFile(role, schema, names, relative(inventory.folder, file)), { flag: 'wx' });
  for (const [path, text] of edits ?? []) writeFileSync(path, text);
  return print(formatReport(port, edits !== undefined).join('\n'));
};

/** Several playbooks may use the role. */
const mergeOutlines = (a: RoleOutline, b: RoleOutline): RoleOutline => ({
  ...a,
  uses: [...a.uses, ...b.uses],
  defaults: [...a.defaults, ...b.defaults.filter(({ name }) => !a.defaults.some((known) => known.name === name))],
  otherSources: [...a.otherSources, ...b.otherSources],
  samples: { ...b.samples, ...a.samples },
});

const readSource = (path: string): string => requireText(path, readTextFile(path, decodeForRewrite));

/** A step that runs a playbook with the role. `index` counts the calls of `ansiblePlaybook`. */
interface Use {
  readonly index: number;
  readonly playbook: string;
  readonly role: RoleOutline;
}

/** If no playbook names the role, returns the first that can find it. @throws BadInput */
async function findUses(
  name: string,
  site: string,
  context: Pick<Invocation, 'inventory' | 'vars'>,
): Promise<readonly [Use, ...Use[]]> {
  const calls = listPlaybookCalls(existsSync(site) ? readSource(site) : '');
  if (calls.length === 0)
    throw badInput(`${relative('.', site)} has no step ansiblePlaybook('PATH')`, {
      fix: 'add the step that runs your playbook, or pass the file that has it with --into',
    });
  const found: Use[] = [];
  const problems: string[] = [];
  for (const [index, { path, without }] of calls.entries()) {
    const outline = await readOutline(path, context, { without, outline: { roles: [name], withContents: true } });
    found.push(...outline.roles.map((role) => ({ index, playbook: path, role })));
    problems.push(...outline.problems);
  }
  const [first = found[0], ...others] = found.filter(({ role }) => role.uses.length > 0);
  if (first !== undefined) return [first, ...others];
  throw badInput(`Ansible cannot load the role ${name}`, {
    said: problems.join('\n'),
    fix: 'name the role as the playbook does',
  });
}

/** @throws BadInput */
function locatePort({ name, path }: RoleOutline, repository: string): string {
  const inRepository = relative(realpathSync(repository), path);
  if (inRepository.startsWith('..'))
    throw badInput(`the role ${name} is in ${path}, outside this repository`, {
      fix: 'copy it to roles/ beside the playbook, so that its port and templates are under version control',
    });
  const file = join(repository, inRepository, 'index.ts');
  if (!existsSync(file)) return file;
  throw badInput(`${relative('.', file)} exists, so nothing was written`, { fix: 'edit that file, or delete it' });
}

interface Port {
  /** The role's name in Ansible. */
  readonly name: string;
  readonly names: PortNames;
  /** The paths of the port, the inventory and the playbook. */
  readonly file: string;
  readonly hosts: string;
  readonly site: string;
  readonly steps: readonly (Use & { readonly plays: PortPlays })[];
  /** For the option `roleVars`. */
  readonly entries: readonly string[];
}

/** Returns the new text of both files, or undefined if one has an unknown form: half of the edits would drop the role. */
function buildEdits({ name, names, file, hosts, site, steps, entries }: Port): ReadonlyMap<string, string> | undefined {
  const withImport = (path: string, ...imported: readonly string[]): string | undefined =>
    addImport(readSource(path), imported, relative(dirname(path), file));
  let hostsText = withImport(hosts, names.vars);
  hostsText &&= addRoleVars(hostsText, entries);
  let siteText = withImport(site, names.role, names.vars);
  siteText &&= importRoleVars(siteText);
  for (const { index, plays } of steps) {
    siteText &&= leaveOut(siteText, index, name);
    siteText &&= addPlays(siteText, index, plays);
  }
  if (hostsText === undefined || siteText === undefined) return undefined;
  return new Map([
    [hosts, hostsText],
    [site, siteText],
  ]);
}

function formatReport(port: Port, isWired: boolean): readonly string[] {
  const [file, hosts, site] = [port.file, port.hosts, port.site].map((path) => relative('.', path));
  return [
    `  written  ${file}`,
    ...(isWired ? [`  updated  ${hosts}`, `  updated  ${site}`] : listManualEdits(port)),
    '',
    `Next, port the tasks in ${file}, resolve each TODO there and in ${site}, and run:`,
    '  npx konverge site --check --diff',
  ];
}

const listManualEdits = ({ name, names, file, hosts, site, steps, entries }: Port): readonly string[] => [
  '',
  `The form of your files is unknown, so add the port yourself. In ${relative('.', hosts)}:`,
  `  ${formatImport([names.vars], relative(dirname(hosts), file))}`,
  '  add to the list `roleVars` in the options of fromAnsible:',
  ...indent(entries, 4),
  `In ${relative('.', site)}:`,
  "  import { roleVars } from 'konverge/ansible';",
  `  ${formatImport([names.role, names.vars], relative(dirname(site), file))}`,
  ...steps.flatMap(({ playbook, plays }) => [
    `  add ${toLiteral(name)} to \`without\` of the step for ${playbook}, and ${plays.areFirst ? 'before' : 'after'} its play:`,
    ...indent(plays.lines, 4),
  ]),
];
