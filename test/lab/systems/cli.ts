import { readFileSync, realpathSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { $ } from 'zx/core';
import { sh } from '../../../lib/script/sh.ts';
import { root } from '../../architecture/imports.ts';
import { setup as installTestPrograms } from '../../support/machine-setup.ts';
import { logProgress } from '../artefact.ts';
import { resetHosts, stopHost } from '../containers.ts';
import { sshArguments } from '../identity.ts';
import { installCommand } from '../install.ts';
import { mirrorContainer } from '../layout.ts';
import { withLock } from '../lock.ts';
import { containerState, writePodmanSettings } from '../podman.ts';
import { hostTests, isTestedSystem, labTests, type TestedSystem, testedSystems, titlePattern } from './suite.ts';

// `npm run test:systems -- [SYSTEM…] [--file TEXT]…`. See "Other operating systems" in test/lab/README.md.

const commonPackages = ['bzip2', 'curl', 'tar', 'unzip', 'wget', 'zstd', 'socat', 'jq'];
const debianPackages = [
  'acl',
  'apt-utils',
  'attr',
  'busybox',
  'firewalld',
  'git',
  'gnupg',
  'libcap2-bin',
  'psmisc',
  'python3-venv',
  'ufw',
  'xz-utils',
  'zip',
];

/** What the host writes to the checkout is discarded with it. */
const mounts = [
  `${root}:/machine/checkout:O`,
  '/usr:/machine/usr:ro',
  `${realpathSync(process.execPath)}:/machine/node:ro`,
];

const inherit = $({ stdio: ['ignore', 'inherit', 'inherit'], nothrow: true });

/** Replaces the system's host with a new one, and runs the tests inside it. Returns whether they passed. */
async function runInsideHost(system: TestedSystem, files: readonly string[]): Promise<boolean> {
  const host = testedSystems[system];
  await withLock(() => resetHosts([host], mounts));

  const install = installCommand(...commonPackages, ...(system === 'el9' ? [] : debianPackages));
  await $({ quiet: true })`ssh ${sshArguments(host)} ${install}`;
  await $({ quiet: true, input: readFileSync(join(import.meta.dirname, 'prepare.sh')) })`ssh ${sshArguments(host)} sh`;

  // A login has SSH_CONNECTION, which some resources read.
  const environment = ['env', '-i', 'HOME=/root', 'NO_COLOR=1', 'PATH=/machine/fixtures:/usr/sbin:/usr/bin'];
  const vitest = ['/machine/node', 'node_modules/vitest/vitest.mjs', 'run', '--mode', 'host'];
  const words = [...environment, ...vitest, '--testNamePattern', titlePattern(system), ...files];
  return (await inherit`ssh ${sshArguments(host)} ${`cd /machine/checkout && ${sh`${words}`.text}`}`).ok;
}

/** Runs the lab's tests on a new host of the system. Returns whether they passed. */
async function runAgainstHost(system: TestedSystem, files: readonly string[]): Promise<boolean> {
  await withLock(() => resetHosts([testedSystems[system]]));
  const env = { ...process.env, KONVERGE_LAB_MACHINE: testedSystems[system] };
  return (await inherit({ env })`npx vitest run --mode faults ${files}`).ok;
}

/** A host whose tests failed keeps running. */
async function testSystem(system: TestedSystem, isSelected: (path: string) => boolean): Promise<boolean> {
  logProgress(`testing ${system} on ${testedSystems[system]}`);
  process.env['KONVERGE_LAB_SYSTEMS'] = system;
  const [against, inside] = [labTests.filter(isSelected), hostTests(system).filter(isSelected)];
  if (against.length + inside.length === 0) throw new Error(`--file matches no test that runs on ${system}`);

  const passedAgainst = against.length === 0 || (await runAgainstHost(system, against));
  const passedInside = inside.length === 0 || (await runInsideHost(system, inside));
  if (passedAgainst && passedInside) await withLock(() => stopHost(testedSystems[system]));
  return passedAgainst && passedInside;
}

function parseSystems(names: readonly string[]): readonly TestedSystem[] {
  const all = Object.keys(testedSystems);
  const unknown = names.find((name) => !isTestedSystem(name));
  if (unknown !== undefined) throw new Error(`unknown system ${unknown}: use ${all.join(', ')}`);
  return (names.length > 0 ? names : all).filter(isTestedSystem);
}

async function main(): Promise<boolean> {
  const options = { file: { type: 'string', multiple: true } } as const;
  const { values, positionals } = parseArgs({ allowPositionals: true, options });
  const systems = parseSystems(positionals);
  const isSelected = (path: string): boolean => values.file?.some((text) => path.includes(text)) ?? true;

  await writePodmanSettings();
  if ((await containerState(mirrorContainer)) !== 'running') throw new Error('start the lab first: npm run lab -- up');
  installTestPrograms();

  const failed: TestedSystem[] = [];
  for (const system of systems) if (!(await testSystem(system, isSelected))) failed.push(system);
  for (const system of systems) console.log(`${system}: ${failed.includes(system) ? 'failed' : 'passed'}`);
  return failed.length === 0;
}

try {
  process.exitCode = (await main()) ? 0 : 1;
} catch (error) {
  console.error(error instanceof Error ? error.message : error);
  process.exitCode = 2;
}
