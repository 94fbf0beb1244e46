import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { root } from '../architecture/imports.ts';
import { textOf } from '../docs/markdown.ts';
import { filesOf } from '../docs/pages.ts';
import { documented, expectedError, kubesprayFiles, leavesProjectUnchanged, offline } from './documented.ts';
import { cloneInto, copyProject, manifest, shell, succeed, userEnv, writeFiles } from './project.ts';
import { signatureFiles } from './signatures.ts';
import { misuses, shopPlaybook, shopProject, typos } from './typos.ts';

// The package as a user gets it. These tests need npm's registry or its cache, and no hosts.

vi.setConfig({ testTimeout: 600_000, hookTimeout: 600_000, maxConcurrency: 3 });

const top = realpathSync(mkdtempSync(join(tmpdir(), 'konverge-package-')));
const clone = join(top, 'clone');
const starter = join(top, 'starter');
const pack = join(top, `konverge-${manifest.version}.tgz`);
const playbooks = readdirSync(join(root, 'playbooks')).map((file) => file.replace(/\.ts$/, ''));
const starterHosts = 'cp1\ncp2\ncp3\nworker1\nworker2\n';

/** Further checkers repeat each other's work. The documented commands include a plain `npx tsc`. */
const tsc = 'npx tsc --checkers 1';

function emptyFolder(name: string): string {
  mkdirSync(join(top, name));
  return join(top, name);
}

function copyOfStarter(name: string): string {
  copyProject(starter, join(top, name));
  return join(top, name);
}

/** Runs a command in a project with a home folder of its own, and fails if it tries to connect to anything. */
async function run(folder: string, command: string) {
  const log = join(folder, 'connections.log');
  // npx only finds the project's node_modules/.bin, and takes longer than most commands. Some tests below use the real one.
  const result = await shell(folder, command.replace(/^npx /, ''), {
    PATH: `${folder}/node_modules/.bin:${userEnv['PATH']}`,
    HOME: join(folder, '.home'),
    XDG_CONFIG_HOME: join(folder, '.home/.config'),
    NODE_OPTIONS: `${process.env['NODE_OPTIONS'] ?? ''} --require ${JSON.stringify(join(import.meta.dirname, 'no-network.cjs'))}`,
    CONNECTION_LOG: log,
    // Node would parse these certificates at each start.
    NODE_EXTRA_CA_CERTS: undefined,
  });
  expect(existsSync(log) ? readFileSync(log, 'utf8') : '', `connections of ${command}`).toBe('');
  return result;
}

const listsStarterHosts = (folder: string) => ({
  code: 0,
  stdout: starterHosts,
  stderr: `inventory: ${folder}/hosts.ts\n`,
});

const ownPlaybook = (group: string): string => `import { main, play, playbook } from 'konverge';
import { chrony } from 'konverge/roles/chrony';
import type { inventory } from '../hosts.ts';
await main(import.meta, playbook<typeof inventory>('own', ({ group }) => [
  play('Configure NTP', group('${group}'), [chrony({ servers: ['192.0.2.1'] })]),
], { description: 'Set the clocks.' }));
`;

beforeAll(async () => {
  cloneInto(clone);
  // `npm test` has packed the checkout already. Either command builds the clone.
  const packed = process.env['KONVERGE_TEST_PACKAGE'];
  await succeed(
    clone,
    packed === undefined
      ? 'npm pack --ignore-scripts=false --pack-destination ..'
      : `npm run build && cp '${packed}' ..`,
  );
  await succeed(emptyFolder('starter'), `npm install --ignore-scripts '${pack}' && npx konverge init .`);
});
afterAll(() => rmSync(top, { recursive: true }));

describe.concurrent('installed from a pack with npm', () => {
  it('prints its version', async () => {
    expect(await succeed(starter, 'npx konverge --version')).toBe(`konverge ${manifest.version}\n`);
  });

  it('lists every playbook with a summary, and marks those that destroy data', async () => {
    const { stdout } = await run(starter, 'npx konverge --help');
    const listed = [...stdout.matchAll(/^ {2}([a-z-]+) {2,}(\S.*)$/gm)];
    expect(listed.map(([, name]) => name)).toEqual(playbooks);
    const destructive = listed.filter(([line]) => line.includes('DESTROYS DATA')).map(([, name]) => name);
    expect(destructive).toEqual(['remove', 'reset', 'restore']);
  });

  it.each(playbooks)('%s --help describes the playbook', async (name) => {
    const help = await run(starter, `npx konverge ${name} --help`);
    const usage = new RegExp(`^Usage: npx konverge ${name}\\b.*\\n(?: +npx konverge .*\\n)*\\n\\S`);
    expect(help).toEqual({ code: 0, stdout: expect.stringMatching(usage), stderr: '' });
    expect(help.stdout).not.toMatch(/npx tsx|the state that the playbook describes/);
    expect(help.stdout.includes('DESTROYS DATA')).toBe(['remove', 'reset', 'restore'].includes(name));
  });

  it('exports each type of its signatures; add a missing one to entries/signature-types', async () => {
    const folder = copyOfStarter('signatures');
    writeFiles(folder, signatureFiles);
    // The copy links to the starter's node_modules, whose real path could not be named.
    expect(await run(folder, `${tsc} --declaration --preserveSymlinks`)).toMatchObject({ code: 0, stdout: '' });
  });

  it('explains the confusing type errors', async () => {
    const folder = copyOfStarter('misuses');
    writeFiles(folder, [...shopProject(`import '../misuses.ts';\n${shopPlaybook}`), ['misuses.ts', misuses.code]]);
    const { stderr } = await run(folder, 'npx konverge site --validate');
    expect(stderr.match(/(?<=misuses\.ts:\S+ {2}).*(?= \(TS)/g)).toEqual(misuses.messages);
  });

  it('does nothing when a playbook is imported', async () => {
    const imports = playbooks.map((name) => `await import("konverge/playbooks/${name}");`).join(' ');
    const result = await run(starter, `node --input-type=module --eval '${imports}' argument`);
    expect(result).toEqual({ code: 0, stdout: '', stderr: '' });
  });

  it.each(['nothing', '--check', '../hosts'])('refuses %s as the name of a playbook', async (name) => {
    const result = await run(starter, `npx konverge ${name}`);
    expect(result).toEqual({ code: 3, stdout: '', stderr: expect.stringContaining(`'${name}'\n\nUsage:`) });
  });

  it("compiles and runs the user's playbooks, also from a subfolder", async () => {
    const folder = copyOfStarter('own');
    writeFiles(folder, [
      ['playbooks/own.ts', ownPlaybook('workers')],
      ['playbooks/wrong.ts', ownPlaybook('wrokers')],
    ]);
    const problems = (await shell(folder, tsc)).stdout.split('\n').filter((line) => /^\S.*error TS/.test(line));
    expect(problems).toEqual([expect.stringMatching(/^playbooks\/wrong\.ts.*"wrokers"/)]);
    expect((await run(folder, 'npx konverge own -h')).stdout).toContain(
      'npx konverge own [options]\n\nSet the clocks.',
    );
    expect((await run(folder, 'cd group_vars && konverge own --list-hosts')).stdout).toBe('worker1\nworker2\n');
    expect(await run(folder, 'npx tsx playbooks/site.ts --list-hosts')).toEqual(listsStarterHosts(folder));
  });

  it("lets a built-in playbook check the project's own, as status --drift does", async () => {
    const folder = copyOfStarter('drift');
    // Stubs: an inventory with one local host that nothing reads from, and a site playbook that reports one change.
    const change = JSON.stringify({ type: 'resource', host: 'here', status: 'would-change' });
    const hosts = `import { defineInventory, groupVars, z } from 'konverge';
export const inventory = defineInventory({ vars: groupVars('none', z.strictObject({})), hosts: { here: { address: '127.0.0.1', local: true } }, groups: {} });`;
    const readCommand = `import { runReadCommand, z } from 'konverge';
await runReadCommand(import.meta, { about: '', exitCodes: '', flags: z.strictObject({}),
  look: async (context) => ({ text: JSON.stringify(await context.check('site.ts')), exitCode: 0 }) });`;
    writeFiles(folder, [
      ['hosts.ts', hosts],
      ['none/all.yaml', '{}\n'],
      ['playbooks/site.ts', `const line: string = '${change}';\nconsole.log(line);\n`],
      ['playbooks/sibling.ts', readCommand],
      ['packaged/node_modules/check/check.mjs', readCommand],
    ]);
    for (const command of ['konverge sibling', 'tsx packaged/node_modules/check/check.mjs']) {
      expect((await run(folder, command)).stdout).toBe('{"changes":1,"hosts":["here"],"failed":[]}\n');
    }
  });

  it('creates a project without Kubernetes that compiles and validates, and refuses its example hosts', async () => {
    const folder = emptyFolder('plain');
    await succeed(folder, `ln -s '${starter}/node_modules' . && npx konverge init . --plain`);
    const chained = `import { base } from './roles/base/index.ts';
base.for(({ vars }) => vars.base).when(({ vars }) => vars.base.packages.length > 0);`;
    writeFiles(folder, [['chained.ts', chained]]);
    for (const command of [tsc, 'npx konverge site --validate', 'npx tsx playbooks/site.ts --validate'])
      expect(await run(folder, command)).toMatchObject({ code: 0 });
    const refused = { code: 3, stderr: expect.stringContaining('example addresses') };
    expect(await run(folder, 'npx konverge site --check')).toMatchObject(refused);
  });

  it('records the pack in a new project that it creates', async () => {
    await run(starter, 'npx konverge init ../nested/second');
    const written = JSON.parse(readFileSync(join(top, 'nested/second/package.json'), 'utf8'));
    expect(written.dependencies).toEqual({ konverge: `file:../../konverge-${manifest.version}.tgz` });
  });
});

describe('mistakes in a playbook', () => {
  it.each(typos)(
    '$typo is refused with and without the settings of init, and runs only with --no-strict',
    async ({ word, typo, line, content }) => {
      const folder = copyOfStarter(typo);
      writeFiles(folder, shopProject(shopPlaybook.replace(word, typo)));
      const error = new RegExp(`playbooks/site\\.ts:${line}:\\d+ {2}.*'${typo.replace('shop.', '')}'`);
      for (const command of ['konverge site --validate', 'konverge site', 'tsx playbooks/site.ts'])
        expect(await run(folder, command)).toEqual({ code: 3, stdout: '', stderr: expect.stringMatching(error) });
      expect(existsSync(join(folder, 'out'))).toBe(false);

      await succeed(folder, 'npm pkg delete konverge');
      expect(await run(folder, 'konverge site')).toMatchObject({ code: 3, stderr: expect.stringMatching(error) });
      expect(await run(folder, 'konverge site --no-strict')).toMatchObject({
        code: 2,
        stderr: expect.stringMatching(`note: playbooks/site\\.ts:${line}:\\d+: .*'${typo.replace('shop.', '')}'`),
      });
      expect(readFileSync(join(folder, 'out'), 'utf8')).toBe(content);
    },
  );

  it('reports a playbook that never calls main, but not a script that imports one', async () => {
    const folder = copyOfStarter('no-main');
    writeFiles(folder, [
      ...shopProject(shopPlaybook.replace(/^await main.*/m, '')),
      ['playbooks/upgrade.ts', "export { upgrade } from 'konverge/playbooks/upgrade';"],
      ['names.ts', "import { upgrade } from './playbooks/upgrade.ts';\nconsole.log(upgrade.description);"],
    ]);
    const stderr = expect.stringMatching(
      /playbooks\/\w+\.ts {2}never calls main, so nothing has run \[missing-main\]\n +fix: .*await main/,
    );
    for (const command of ['konverge site', 'tsx playbooks/site.ts', 'konverge upgrade', 'konverge site --no-strict'])
      expect(await run(folder, command)).toEqual({ code: 3, stdout: '', stderr });
    for (const command of ['tsx names.ts', 'konverge --help'])
      expect(await run(folder, command)).toMatchObject({ code: 0, stderr: '' });
  });
});

describe.concurrent('documented commands in a starter project', () => {
  it('are found', () => {
    expect(documented.map(({ page }) => page)).toEqual(
      expect.arrayContaining(['README.md', 'starter/cluster/README.md']),
    );
    expect(documented.flatMap(({ commands }) => commands)).toContain('npx tsc');
  });

  function createProject(name: string, files: Iterable<readonly [string, string]> = []): string {
    const folder = copyOfStarter(name);
    writeFiles(folder, [...kubesprayFiles, ...files]);
    return folder;
  }

  // The first command in each project runs the compiler, which takes longer than most pages do.
  let sharedProject: string;
  beforeAll(() => {
    sharedProject = createProject('shared');
  });

  it.each(documented)('$page', async ({ page, commands }) => {
    const folder = leavesProjectUnchanged(page, commands)
      ? sharedProject
      : createProject(page.replaceAll('/', '-'), filesOf(textOf(page)));
    const failures = [];
    for (const command of new Set(commands.map(offline))) {
      const input = command.includes('secrets encrypt') ? ' <<< s3cret' : '';
      const { code, stdout, stderr } = await run(folder, command + input);
      const error = expectedError(command, page);
      const isExpected = error === undefined ? code === 0 : code === 3 && error.test(stderr);
      if (!isExpected) failures.push({ command, expected: error ?? 'exit 0', code, output: stderr + stdout });
    }
    expect(failures).toEqual([]);
  });
});

describe.concurrent('other installations', () => {
  it("a linked folder uses the project's inventory, not the clone's", async () => {
    const folder = emptyFolder('linked');
    await succeed(folder, `npm install --ignore-scripts '${clone}' && npx konverge init .`);
    const commands = [
      'npx konverge site',
      'npx konverge verify',
      'npx konverge reset --whole-cluster',
      `'${clone}/node_modules/.bin/tsx' node_modules/konverge/playbooks/reset.ts`,
    ];
    for (const command of commands) {
      expect(await run(folder, `${command} --list-hosts`)).toEqual(listsStarterHosts(folder));
    }
    await run(folder, 'npx konverge secrets keygen >> .age-recipients');
    const encrypted = await run(folder, 'npx konverge secrets encrypt <<< s3cret');
    expect(encrypted).toMatchObject({ code: 0, stdout: expect.stringContaining('BEGIN AGE ENCRYPTED FILE') });
  });

  it('a pnpm workspace runs the playbooks, tsx and the compiler', async () => {
    const tools = emptyFolder('tools');
    await succeed(tools, 'npm install --ignore-scripts pnpm@10');
    const env = { PATH: `${tools}/node_modules/.bin:${userEnv['PATH']}` };
    writeFiles(emptyFolder('pnpm'), [
      ['pnpm-workspace.yaml', 'packages: [infra]'],
      ['package.json', '{}'],
      ['infra/package.json', '{}'],
    ]);
    const folder = join(top, 'pnpm/infra');
    const printed = await succeed(folder, `pnpm add '${pack}' && pnpm exec konverge init .`, env);
    expect(printed).toContain('  pnpm install\n  npx konverge site --validate\n');
    await succeed(folder, `pnpm install --no-frozen-lockfile && npx konverge site --validate && ${tsc}`, env);
    expect(await run(folder, 'npx konverge verify --list-hosts')).toEqual(listsStarterHosts(folder));
    expect(await run(folder, 'npx tsx playbooks/site.ts --list-hosts')).toMatchObject({ stdout: starterHosts });
  });

  it('an update keeps the project, and runs without the sources', async () => {
    const folder = emptyFolder('updated');
    const next = emptyFolder('next');
    await succeed(next, `tar -xzf '${pack}' && cd package && npm pkg set version=0.999.0`);
    await succeed(next, 'tar -czf next.tgz package');
    await succeed(
      folder,
      `cp -a '${starter}/.' . && echo mine > README.md && npm install --ignore-scripts ../next/next.tgz`,
    );
    await succeed(folder, "find node_modules/konverge -name '*.ts' ! -name '*.d.ts' -delete");
    expect((await run(folder, 'npx konverge --version')).stdout).toBe('konverge 0.999.0\n');
    expect((await run(folder, 'npx konverge init .')).stdout).not.toMatch(/written|updated/);
    expect(readFileSync(join(folder, 'README.md'), 'utf8')).toBe('mine\n');
    expect(await run(folder, 'npx konverge site --validate')).toMatchObject({ code: 0 });
  });
});

// Runs last and not concurrently: npx may rebuild the clone, which the linked project runs from.
it('npx konverge in a clone uses its inventory', async () => {
  // npm may warn about the machine's .npmrc.
  const env = { npm_config_cache: join(top, 'cache'), npm_config_loglevel: 'error' };
  const result = await shell(clone, 'npx konverge verify --list-hosts', env);
  expect(result).toEqual({
    code: 0,
    stdout: expect.stringMatching(/^k8s-mn01\n/),
    stderr: `inventory: ${clone}/hosts.ts\n`,
  });
});
