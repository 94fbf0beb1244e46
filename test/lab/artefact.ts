import { createHash } from 'node:crypto';
import { closeSync, existsSync, mkdirSync, openSync, readdirSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { $ } from 'zx/core';
import { cacheDir } from './layout.ts';

/**
 * A cached build output, defined by a recipe script and its inputs. The key is a hash of both, so editing a recipe
 * triggers a rebuild. The output is renamed into place when complete, so an interrupted build is never used.
 */
export interface Artefact {
  readonly name: string;
  /** A script in recipes/. It receives OUT (output), WORK (scratch), LAB_APT, RECIPES and IN_NAME for each input. */
  readonly recipe: string;
  /** Other files in recipes/ that the recipe reads. */
  readonly reads?: readonly string[];
  readonly inputs?: Readonly<Record<string, Artefact>>;
  /** Files from outside the repository, passed as $SUPPLIED_FOLDER and $SUPPLIED_FILES. Their content is part of the key. */
  readonly supplied?: SuppliedFiles;
  /** The Debian suite of LAB_APT, passed as $SUITE and $RELEASE. Defaults to Debian 12. */
  readonly suite?: Suite;
  /** The architecture of LAB_APT, passed as $ARCH. Defaults to amd64; other binaries run under emulation. */
  readonly arch?: Arch;
}

interface SuppliedFiles {
  readonly folder: string;
  /** Relative to `folder`, without spaces. */
  readonly files: readonly string[];
}

export type Arch = 'amd64' | 'arm64';

const releases = { bullseye: '11', bookworm: '12', trixie: '13', forky: '14' } as const;
export type Suite = keyof typeof releases;

const debianVariables = ({ suite = 'bookworm', arch = 'amd64' }: Artefact) => ({
  SUITE: suite,
  RELEASE: releases[suite],
  ARCH: arch,
});
type Debian = ReturnType<typeof debianVariables>;

const recipesDir = join(import.meta.dirname, 'recipes');
const artefactsDir = join(cacheDir, 'artefacts');
const scratchDir = join(cacheDir, 'scratch');
const aptDirectory = ({ SUITE, ARCH }: Debian): string =>
  join(cacheDir, ['apt', SUITE, ARCH].filter((word) => word !== 'bookworm' && word !== 'amd64').join('-'));

const digests = new WeakMap<SuppliedFiles, string>();

/** Reads the files once per process, because they can be a gigabyte. */
function suppliedDigest(supplied: SuppliedFiles): string {
  const known = digests.get(supplied);
  if (known !== undefined) return known;
  const hash = createHash('sha256');
  for (const file of supplied.files) hash.update(`${file}\0`).update(readFileSync(join(supplied.folder, file)));
  const digest = hash.digest('hex');
  digests.set(supplied, digest);
  return digest;
}

export function artefactKey(artefact: Artefact): string {
  const hash = createHash('sha256');
  for (const file of [artefact.recipe, ...(artefact.reads ?? [])]) {
    // Hash the recipe with its variables expanded, so that each suite and architecture gets its own key.
    const text = Object.entries(debianVariables(artefact)).reduce(
      (expanded, [name, value]) => expanded.replaceAll(`$${name}`, value),
      readFileSync(join(recipesDir, file), 'utf8'),
    );
    hash.update(`${file}\0`).update(text);
  }
  for (const [name, input] of Object.entries(artefact.inputs ?? {})) hash.update(`${name}=${artefactKey(input)}\0`);
  if (artefact.supplied !== undefined) hash.update(suppliedDigest(artefact.supplied));
  return hash.digest('hex').slice(0, 16);
}

export function artefactPath(artefact: Artefact): string {
  return join(artefactsDir, `${artefact.name}-${artefactKey(artefact)}`);
}

export function isBuilt(artefact: Artefact): boolean {
  return existsSync(artefactPath(artefact));
}

const builds = new Map<string, Promise<string>>();

/** Returns the artefact's directory, building it if it is not cached. Concurrent calls share one build. */
export function build(artefact: Artefact): Promise<string> {
  const path = artefactPath(artefact);
  const started = builds.get(path) ?? (existsSync(path) ? Promise.resolve(path) : buildUncached(artefact, path));
  builds.set(path, started);
  return started;
}

async function buildUncached(artefact: Artefact, path: string): Promise<string> {
  const inputs: Record<string, string> = {};
  for (const [name, input] of Object.entries(artefact.inputs ?? {})) inputs[`IN_${name}`] = await build(input);
  await prepareApt(debianVariables(artefact));
  const scratch = join(scratchDir, artefact.name);
  const out = join(scratch, 'out');
  await removeScratch(scratch);
  mkdirSync(join(scratch, 'work'), { recursive: true });
  mkdirSync(out);
  const started = Date.now();
  logProgress(`building ${artefact.name} …`);
  await runRecipe(artefact, { ...inputs, OUT: out, WORK: join(scratch, 'work') });
  // The output would otherwise be cached under the key of a different recipe.
  if (artefactPath(artefact) !== path)
    throw new Error(`the recipe of ${artefact.name} changed during the build; run again`);
  mkdirSync(artefactsDir, { recursive: true });
  renameSync(out, path);
  await removeScratch(scratch);
  logProgress(`built ${artefact.name} in ${((Date.now() - started) / 1000).toFixed(0)} s`);
  return path;
}

/** Removes a directory. Unmounts what an interrupted build left in it first, to avoid deleting from /dev or /proc. */
async function removeScratch(directory: string): Promise<void> {
  const mounted = readFileSync('/proc/self/mountinfo', 'utf8')
    .split('\n')
    .map((line) => line.split(' ')[4] ?? '')
    .filter((target) => target.startsWith(`${directory}/`));
  for (const target of mounted.toReversed()) await $({ quiet: true })`umount --lazy ${target}`;
  rmSync(directory, { recursive: true, force: true });
}

async function runRecipe(artefact: Artefact, variables: Record<string, string>): Promise<void> {
  const aptDir = aptDirectory(debianVariables(artefact));
  const env = {
    ...process.env,
    ...variables,
    ...debianVariables(artefact),
    LAB_APT: aptDir,
    APT_CONFIG: join(aptDir, 'apt.conf'),
    RECIPES: recipesDir,
    SUPPLIED_FOLDER: artefact.supplied?.folder,
    SUPPLIED_FILES: artefact.supplied?.files.join(' '),
    LC_ALL: 'C.UTF-8',
    TZ: 'UTC',
    DEBIAN_FRONTEND: 'noninteractive',
    // A fixed timestamp makes the archives reproducible.
    SOURCE_DATE_EPOCH: '1700000000',
  };
  mkdirSync(join(cacheDir, 'logs'), { recursive: true });
  const log = join(cacheDir, 'logs', `${artefact.name}.log`);
  const logFd = openSync(log, 'w');
  try {
    const file = join(recipesDir, artefact.recipe);
    const run = await $({ env, nothrow: true, stdio: ['ignore', logFd, logFd] })`bash ${file}`;
    if (run.exitCode === 0) return;
    const tail = readFileSync(log, 'utf8').trimEnd().split('\n').slice(-15).join('\n  ');
    throw new Error(`${artefact.recipe} failed with exit code ${run.exitCode}; the end of ${log}:\n  ${tail}`);
  } finally {
    closeSync(logFd);
  }
}

const sources = new Map<string, Promise<unknown>>();

/** Configures apt with this machine's Debian mirrors, once per process. */
function prepareApt(debian: Debian): Promise<unknown> {
  const [script, directory] = [join(recipesDir, 'apt-sources.sh'), aptDirectory(debian)];
  const prepared =
    sources.get(directory) ?? $({ quiet: true })`sh ${script} ${directory} ${debian.SUITE} ${debian.ARCH}`;
  sources.set(directory, prepared);
  return prepared;
}

/** Removes all cached artefacts except `current` and their inputs. Returns the removed paths. */
export function prune(current: readonly Artefact[]): readonly string[] {
  if (!existsSync(artefactsDir)) return [];
  const keep = new Set(current.flatMap(withInputs).map(artefactPath));
  const stale = readdirSync(artefactsDir)
    .map((name) => join(artefactsDir, name))
    .filter((path) => !keep.has(path));
  for (const path of stale) rmSync(path, { recursive: true, force: true });
  return stale;
}

function withInputs(artefact: Artefact): readonly Artefact[] {
  return [artefact, ...Object.values(artefact.inputs ?? {}).flatMap(withInputs)];
}

export function logProgress(line: string): void {
  process.stderr.write(`lab: ${line}\n`);
}
