// Completes the TypeScript blocks of a page that are not whole files.

import type { Example } from '../../docs/pages.ts';
import type { ApiName } from './api-names.ts';

/** What the blocks of a page use without defining it. With a `declare`, they are only compiled. */
const surroundings: Readonly<Record<string, string>> = {
  'docs/extending/playbooks.md': `declare const inventory: k.InventoryDefinition<'web'>;
declare const release: (vars: {}) => k.Step, restart: (vars: {}) => k.Step;`,
  'docs/extending/roles.md': `const password = k.secret('correct horse'), check = k.httpCheck('http://localhost/');
const path = '/etc/app.conf', preferred = 'a', fallback = 'b';`,
  'docs/extending/testing.md': `import assert from 'node:assert/strict';
declare const hosts: k.HostView[], deploy: k.Step, admins: (vars: { current: string[] }) => k.Step;`,
  'docs/operations/lock-file.md': "declare const vars: import('konverge/cluster').ClusterVars;",
  'docs/reference/inventory.md': `declare const shop: (vars: { database: string }) => k.Step;
const sshdVars = k.z.object({}), nginxVars = k.z.object({}), postgresVars = k.z.object({ port: k.z.int() });`,
  'docs/reference/tls-certificates.md': `declare const vars: {
  domains: string[]; email: string; ca: import('konverge/certificates').CertificateAuthority };`,
};

const defaultSurroundings = `const vars = { password: k.secret('correct horse'), sha256: 'a1'.repeat(32), keys: [
  'ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIBiPSuBv9XBg/MSmaOeh4pN4IzpuUk6idF5f/et8cY8x ada'] };`;

const importLine = /^import .*\n/gm;

const inRole = (code: string): string => `k.play('Example', all, [
  k.tasks('app', async ({ ensure, host, note, read, template }) => {\n${code}}, { dir: import.meta.dirname }),
])`;

const inPlaybook = (parameter: string, plays: string): string => `import type { inventory } from '../hosts.ts';
export const example = k.playbook<typeof inventory>('example', (${parameter}) => [${plays}]);`;

const inInventory = (fields: string): string => `export const part = k.defineInventory({
  ...{ vars: k.groupVars('group_vars', k.z.object({})), hosts: {}, groups: {} }, ...{\n${fields}} });`;

/** The order matters: the first pattern that matches the block tells where it belongs. */
const wrappers: readonly (readonly [RegExp, (code: string) => string])[] = [
  [/^hosts: .*\/\* … \*\//, (code) => `export const part = {\n${code}};`],
  [/^(hosts|vars): /, inInventory],
  [/^\w+: \{ address/, (code) => inInventory(`hosts: {\n${code}}`)],
  [/^export /m, (code) => code],
  [/^play\(/, (code) => inPlaybook('{ all, group }', code.replace(/;\n$/, ''))],
  [
    /^play\(/m,
    (code) => `type Vars = { postgres: { port: number } };
export const plays = ({ group }: k.Cluster<'web' | 'db', Vars>) => {\n${code}};`,
  ],
  [/^/, (code) => inPlaybook('{ all }', inRole(code))],
];

function importUsedNames(code: string, names: readonly ApiName[]): string {
  const imported = new Set(code.match(importLine)?.join('').match(/\w+/g));
  const used = new Set(code.match(/(?<![\w'/-]|[^.]\.)\w+(?=[(`.,])/g));
  const needed = names.filter(({ name, isValue }) => isValue && used.has(name) && !imported.has(name));
  // If two entry points have a name, the first is meant.
  const entryPoints = new Map(needed.toReversed().map(({ name, entryPoint }) => [name, entryPoint]));
  return [...entryPoints].map(([name, entryPoint]) => `import { ${name} } from '${entryPoint}';\n`).join('');
}

export interface Module {
  readonly code: string;
  /** What must pass `--validate`: the file as a program, or its export `example`. */
  readonly validates: 'program' | 'example' | undefined;
}

/** Returns a module for the folder `playbooks`. The block's own text stays as it is. */
export function toModule(page: string, { code, prints = '' }: Example, names: readonly ApiName[]): Module {
  const imports = code.match(importLine)?.join('') ?? '';
  const body = code.replaceAll(importLine, '').trimStart();
  if (imports !== '' && !body.startsWith('play('))
    return { code, validates: body.includes('main(import.meta') ? 'program' : undefined };

  const [, wrap = String] = wrappers.find(([pattern]) => pattern.test(body)) ?? [];
  const context = surroundings[page] ?? defaultSurroundings;
  const wrapped = wrap(body);
  // Some examples show a refusal.
  const isValid = wrapped.includes('const example =') && !context.includes('declare ') && !prints.startsWith('✖');
  return {
    code: `import * as k from 'konverge';\n${imports}${importUsedNames(code, names)}${context}\n${wrapped}\n`,
    validates: isValid ? 'example' : undefined,
  };
}
