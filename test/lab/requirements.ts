import { existsSync, readFileSync, type StatsFs, statfsSync } from 'node:fs';
import { delimiter, dirname, join } from 'node:path';
import { cacheDir } from './layout.ts';

/** What the sandbox tests, the server tests and the lab need from the machine. Their scripts install the rest. */

export interface Machine {
  /** Such as `debian 12`, `ubuntu 24.04` or `darwin`. */
  readonly system: string;
  readonly arch: string;
  readonly isRoot: boolean;
  readonly hasMicromamba: boolean;
  /** Undefined if the lab has been built. */
  readonly freeGigabytes: number | undefined;
}

const neededGigabytes = 6;

function readSystem(): string {
  if (process.platform !== 'linux' || !existsSync('/etc/os-release')) return process.platform;
  const text = readFileSync('/etc/os-release', 'utf8');
  return ['ID', 'VERSION_ID'].flatMap((key) => new RegExp(`^${key}="?([^"\n]+)`, 'm').exec(text)?.[1] ?? []).join(' ');
}

function readFreeGigabytes(path: string): number {
  if (!existsSync(path)) return readFreeGigabytes(dirname(path));
  const { bavail, bsize } = statfsSync(path);
  return (bavail * bsize) / 1e9;
}

export const readMachine = (): Machine => ({
  system: readSystem(),
  arch: process.arch,
  isRoot: process.getuid?.() === 0,
  hasMicromamba: (process.env['PATH'] ?? '').split(delimiter).some((folder) => existsSync(join(folder, 'micromamba'))),
  freeGigabytes: existsSync(join(cacheDir, 'artefacts')) ? undefined : readFreeGigabytes(cacheDir),
});

/** Set in CI, where a test that cannot run is a failure. */
export const requiresAllTests = (): boolean => process.env['KONVERGE_ALL_TESTS'] === '1';

export const isLinux = ({ system }: Machine): boolean => !['darwin', 'win32', 'freebsd'].includes(system);

export function listMissing(machine: Machine): readonly string[] {
  const { system, arch, isRoot, hasMicromamba, freeGigabytes = Infinity } = machine;
  return [
    !['debian 12', 'debian 13'].includes(system) && `Debian 12 or 13; this is ${system}`,
    arch !== 'x64' && `an amd64 CPU; this is ${arch}`,
    !isRoot && 'root',
    !hasMicromamba &&
      'micromamba on PATH: https://mamba.readthedocs.io/en/latest/installation/micromamba-installation.html',
    freeGigabytes < neededGigabytes &&
      `${neededGigabytes} GB of disk for ${cacheDir}; ${freeGigabytes.toFixed(1)} GB are free`,
  ].filter((line) => line !== false);
}

/** Says what the machine lacks for `command`, and what runs on it instead. Returns undefined if it lacks nothing. */
export function describeMissing(command: string, machine: Machine): string | undefined {
  const missing = listMissing(machine);
  if (missing.length === 0) return undefined;
  return [
    `${command} installs packages and starts containers, so use a disposable machine. This one lacks:`,
    ...missing.map((line) => `  - ${line}`),
    'On Linux (amd64) with Docker, or as root with Podman, `npm run image -- COMMAND` runs it in the test image.',
    'These commands run here:',
    '  npm run format:check && npm run lint && npm run types',
    '  npx tsx playbooks/site.ts --validate',
    ...(isLinux(machine) ? ['  npm run test:unit', '  docs/examples/first-run/run.sh'] : []),
  ].join('\n');
}

/** The kubelet's default threshold for `imagefs.available`. */
const evictionPercent = 15;
const clusterGigabytes = 7;

/** Returns a warning if a new cluster would have DiskPressure, because its kubelets see the machine's whole disk. */
export function describeFullDisk(path: string, disk: Pick<StatsFs, 'bavail' | 'blocks' | 'bsize'>): string | undefined {
  const spareBlocks = disk.bavail - (disk.blocks * evictionPercent) / 100;
  const missing = Math.ceil(clusterGigabytes - (spareBlocks * disk.bsize) / 1e9);
  return missing > 0
    ? `free ${missing} GB on the disk of ${path} for a new cluster: with less than ${evictionPercent} % free, pods stay Pending`
    : undefined;
}

/** Ends the process with exit code 2 if the machine cannot run `command`. */
export function requireMachine(command: string): void {
  const problem = describeMissing(command, readMachine());
  if (problem === undefined) return;
  process.stderr.write(`${problem}\n`);
  process.exit(2);
}
