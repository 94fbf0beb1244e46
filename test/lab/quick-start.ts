import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { parseDocument } from 'yaml';
import { artefactPath } from './artefact.ts';
import { kubernetes as programs } from './artefacts.ts';
import { type ContainerName, keyPath, knownHostsPath, kubernetes, users } from './layout.ts';
import { forQuickStart, overrides } from './overrides.ts';
import { addressIn, type Shape } from './shape.ts';

/** The README's quick start, step by step, on the lab's hosts. Used by the demo and by the end-to-end tests. */

const root = resolve(import.meta.dirname, '../..');

const run = (cwd: string, program: string, args: readonly string[], input = ''): string =>
  execFileSync(program, args, { cwd, input, encoding: 'utf8', timeout: 600_000 }).trim();

/** Packs a checkout into the folder, and returns the path of the archive. */
export function pack(folder: string, checkout = root): string {
  mkdirSync(folder, { recursive: true });
  return join(folder, run(checkout, 'npm', ['pack', '--silent', '--pack-destination', folder]));
}

/** @throws Error if the change leaves hosts.ts as it is */
export function editHosts(project: string, change: (text: string) => string): void {
  const path = join(project, 'hosts.ts');
  const text = readFileSync(path, 'utf8');
  const edited = change(text);
  if (edited === text) throw new Error(`the edit does not change ${path}:\n${text}`);

  writeFileSync(path, edited);
}

/** Replaces top-level vars in the project's group_vars/all.yaml. Undefined removes a var. */
export function setVars(project: string, vars: object): void {
  const path = join(project, 'group_vars/all.yaml');
  const document = parseDocument(readFileSync(path, 'utf8'));
  for (const [key, value] of Object.entries(vars)) {
    if (value === undefined) document.delete(key);
    else document.set(key, value);
  }
  writeFileSync(path, document.toString());
}

/** Installs konverge from `source` (an archive or a git URL) in an empty folder. */
export function install(folder: string, source: string): void {
  mkdirSync(folder, { recursive: true });
  // Without --prefix, npm would install into the nearest folder above that has a package.json or node_modules.
  run(folder, 'npm', ['install', '--prefix', '.', '--silent', '--prefer-offline', '--no-audit', '--no-fund', source]);
}

/** The flags of `init` with which it reaches the lab's hosts. */
export const loginFlags = ['--user', users.sudoer, '--identity', keyPath, '--known-hosts', knownHostsPath];

/** Installs konverge, runs `init`, and adds the lab's overrides. Without `labNames`, `init` names the hosts cp1, worker1 and so on. */
export function createProject(folder: string, source: string, shape: Shape, { labNames = false } = {}): void {
  install(folder, source);
  const addresses = (names: readonly ContainerName[] = []): string =>
    names.map((name) => `${labNames ? `${name}=` : ''}${addressIn(shape, name)}`).join(',');
  const machines = ['--control-plane', addresses(shape.controlPlane), '--workers', addresses(shape.workers)];
  run(folder, 'npx', ['konverge', 'init', ...machines, ...loginFlags]);
  // Only some earlier releases write this var.
  const written = parseDocument(readFileSync(join(folder, 'group_vars/all.yaml'), 'utf8'));
  const kubeadm = { ...overrides.kubeadm, ...(written.hasIn(['kubeadm', 'repairDrift']) && { repairDrift: true }) };
  setVars(folder, {
    ...forQuickStart(overrides),
    kubeadm,
    ...(overrides.network !== undefined && { calico: undefined }),
  });
}

/** Runs kubectl on this machine with the kubeconfig that `konverge kubeconfig` wrote into the project. */
export const kubectl = (project: string, args: readonly string[], input?: string): string =>
  run(
    project,
    join(artefactPath(programs), kubernetes.default, 'kubectl'),
    ['--kubeconfig', 'kubeconfig', ...args],
    input,
  );
