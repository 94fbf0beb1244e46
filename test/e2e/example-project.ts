import { execSync } from 'node:child_process';
import { cpSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { vi } from 'vitest';
import { parse } from 'yaml';
import { exampleHosts, exampleProject } from '../lab/example.ts';
import { lab, labInventory, playbook, runNode, type SiteRun, ssh } from './site.ts';

/** Runs docs/examples/web-and-database on the lab. */

export const example = 'docs/examples/web-and-database';

export { exampleHosts };
export const [webHost, databaseHost] = exampleHosts;
export const examplePlaybook = (name: string): string => `${example}/playbooks/${name}.ts`;
export const exampleInventory = labInventory('web-and-database');

export const runExample = (name: string, ...args: readonly string[]): SiteRun =>
  playbook(examplePlaybook(name), ...exampleInventory, ...args);

/** Runs a command line that starts with `npx konverge` in a copy of the project. */
export const inProject = (line: string, input = '', folder = exampleProject, konverge = '.'): string =>
  execSync(line.replace('npx konverge', `node ${resolve(konverge, 'dist/program.js')}`), {
    cwd: folder,
    // `secrets keygen` writes to the home directory.
    env: { ...process.env, HOME: folder, KONVERGE_TYPE_CHECK: undefined },
    encoding: 'utf8',
    input,
    stdio: 'pipe',
  });

/** Runs the README's commands that create the secrets, with the example and the program of that built konverge. */
export function createSecrets(folder: string, konverge = '.'): void {
  vi.stubEnv('KONVERGE_AGE_IDENTITY_FILE', join(folder, '.config/konverge/age.txt'));
  const commands = readFileSync(join(konverge, example, 'README.md'), 'utf8').match(/^npx konverge secrets .*/gm) ?? [];
  for (const line of commands) inProject(line, '', folder, konverge);
}

/** Links a built konverge into the project, and returns a function that runs its commands. */
export function useKonverge(project: string, konverge: string) {
  rmSync(join(project, 'node_modules'), { recursive: true, force: true });
  mkdirSync(join(project, 'node_modules'));
  symlinkSync(konverge, join(project, 'node_modules/konverge'));
  // With an id, as from `init`, the host keeps a record of the playbook.
  writeFileSync(join(project, 'package.json'), JSON.stringify({ type: 'module', konverge: { id: 'example' } }));

  return (...args: readonly string[]) => runNode([join(konverge, 'dist/program.js'), ...args, '--json'], project);
}

/** Resets the hosts, and creates a copy of the project with its secrets. */
export function startExample(): void {
  lab('reset', ...exampleHosts);

  rmSync(exampleProject, { recursive: true, force: true });
  cpSync(`${example}/group_vars`, join(exampleProject, 'group_vars'), { recursive: true });
  writeFileSync(join(exampleProject, 'package.json'), '{}');
  createSecrets(exampleProject);
}

export const showPassword = (user: string): string =>
  inProject(`npx konverge secrets show --in group_vars/all.yaml --key passwords.${user}`).trim();

export function editVars(group: string, edit: (text: string) => string): void {
  const path = join(exampleProject, `group_vars/${group}.yaml`);
  writeFileSync(path, edit(readFileSync(path, 'utf8')));
}

/** Requests the page on each host, and trusts only the CA in the vars. @throws Error if a request fails */
export function fetchPages(domain = 'shop.example.com'): readonly string[] {
  const vars = parse(readFileSync(join(exampleProject, 'group_vars/web.yaml'), 'utf8'), { logLevel: 'error' });
  const request = `cat >/run/ca.crt; curl -fsS --cacert /run/ca.crt --resolve ${domain}:443:127.0.0.1 https://${domain}/`;
  return exampleHosts.map((host) => ssh(host, request, vars.shop.ca.certificate));
}

/** Prints how often nginx and the application have been started or reloaded, in total. */
export const countStarts = "journalctl -q -u nginx -u shop -t systemd | grep -cE 'Started|Reloaded'";
