// The projects in which the cases run.
import { appendFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { armor, Encrypter, generateX25519Identity, identityToRecipient } from 'age-encryption';
import { type Installed, type Login, run, toEntry } from '../start/programs.ts';
import type { CommandCase, Item } from './case.ts';

export interface Project {
  write(files: Readonly<Record<string, string>>): void;
  /** Runs a script in which `konverge` is the revision's program, and returns its output. @throws Error if it fails */
  run(script: string): Promise<string>;
}

export const importLibrary = `import * as konverge from 'konverge';
import * as certificates from 'konverge/certificates';
import * as mysql from 'konverge/mysql';
import * as postgres from 'konverge/postgres';
const k = { ...konverge, ...certificates, ...mysql, ...postgres };`;

/** The import is dynamic, so that the type check does not follow it into the checkout. */
export const casePlaybook = `import { readFileSync } from 'node:fs';
${importLibrary}
const { cases } = await import(String(${JSON.stringify(join(import.meta.dirname, 'cases/index.ts'))}));
const { name, body, input } = JSON.parse(readFileSync('case.json', 'utf8'));
const step = konverge.tasks('bench', (context) => cases[name][body](k, context, input), { dir: process.cwd() });
export const site = konverge.playbook('site', ({ all }) => [konverge.play('Benchmark', all, [step])]);
await konverge.main(import.meta, site);
`;

function formatInventory(login: Login, hostCount: number): string {
  const hosts = Object.fromEntries(Array.from({ length: hostCount }, (_, i) => toEntry(login, i)));
  return `import { defineInventory, groupVars, secretString, z } from 'konverge';
import { baseVars } from './roles/base/index.ts';
export const inventory = defineInventory({
  vars: groupVars('group_vars', {
    all: z.strictObject({ base: baseVars, passwords: z.record(z.string(), secretString()).optional() }),
    web: z.strictObject({ webPackages: z.array(z.string()) }),
  }),
  hosts: ${JSON.stringify(hosts)},
  groups: { web: ['host0'] },
});
`;
}

/** Creates the plain starter, whose only host is the lab's. */
export async function createProject(side: Installed, login: Login): Promise<Project & { readonly folder: string }> {
  const folder = side.createProject();
  const prelude = `node=$0 program=$1; konverge() { "$node" "$program" "$@"; }
export KONVERGE_AGE_IDENTITY_FILE="$PWD/identity"; unset KONVERGE_AGE_IDENTITY`;
  const project: Project = {
    write(files) {
      for (const [path, text] of Object.entries(files)) {
        mkdirSync(dirname(join(folder, path)), { recursive: true });
        writeFileSync(join(folder, path), text, { mode: path === 'identity' ? 0o600 : 0o644 });
      }
    },
    run: (script) => run(folder, 'sh', '-ec', `${prelude}\n${script}`, process.execPath, side.program),
  };
  await project.run('konverge init . --plain');
  project.write({ 'hosts.ts': formatInventory(login, 1) });
  return { ...project, folder };
}

const formatRole = ({ name, path }: Item): string => `import { defineRole, directory, file, z } from 'konverge';
export const ${name} = defineRole({
  name: '${name}',
  vars: z.strictObject({}),
  run: ({ ensure }) => ensure(directory('${path}'), file('${path}/conf', { content: 'text' })),
});
`;

const formatPlaybook = (items: readonly Item[]): string => `import { main, play, playbook } from 'konverge';
import type { inventory } from '../hosts.ts';
${items.map(({ name }) => `import { ${name} } from '../roles/${name}/index.ts';`).join('\n')}
export const site = playbook<typeof inventory>('site', ({ all }) => [
  play('Benchmark', all, [${items.map(({ name }) => `${name}({})`).join(', ')}]),
]);
await main(import.meta, site);
`;

async function formatSecrets(items: readonly Item[], recipient: string): Promise<string> {
  const encrypter = new Encrypter();
  encrypter.addRecipient(recipient);
  const rows = ['', 'passwords:'];
  for (const { name } of items) {
    const text = armor.encode(await encrypter.encrypt(`password of ${name}`));
    rows.push(`  ${name}: !age |`, text.trim().replace(/^/gm, '    '));
  }
  return `${rows.join('\n')}\n`;
}

/** Creates a project with a host, role or secret for each item. */
export async function createCommandProject(
  side: Installed,
  login: Login,
  { grows }: CommandCase,
  items: readonly Item[],
): Promise<Project> {
  const project = await createProject(side, login);
  const identity = await generateX25519Identity();
  const recipient = await identityToRecipient(identity);
  project.write({ identity: `${identity}\n`, '.age-recipients': `${recipient}\n` });

  if (grows === 'hosts') project.write({ 'hosts.ts': formatInventory(login, items.length) });
  if (grows === 'secrets')
    appendFileSync(join(project.folder, 'group_vars/all.yaml'), await formatSecrets(items, recipient));
  if (grows === 'roles') {
    const roles = Object.fromEntries(items.map((item) => [`roles/${item.name}/index.ts`, formatRole(item)]));
    project.write({ ...roles, 'playbooks/site.ts': formatPlaybook(items) });
  }
  return project;
}
