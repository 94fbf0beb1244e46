import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import pLimit from 'p-limit';
import { maxDownloads } from '../../kube/curl.ts';
import { badInput, commandFailed } from '../../lib/core/errors.ts';
import { memoize } from '../../lib/core/memoize.ts';
import { konvergeVersion } from '../../lib/core/package-version.ts';
import { type Pinned, pinnedPath } from '../../lib/core/pins.ts';
import { bundleMetadataName, formatVersions } from '../../lib/core/stored-format.ts';
import { hashFile } from '../../lib/local/hash-file.ts';
import { hasCommand, runLocal } from '../../lib/local/local-shell.ts';
import type { FetchedArtifacts, Needs } from '../../lib/resources/needs.ts';
import { type Script, sh } from '../../lib/script/sh.ts';
import { fetchContent } from '../lock/content.ts';
import { type Network, openNetwork } from '../lock/http.ts';
import { writeChecksums } from './checksums.ts';
import {
  type BundleContext,
  fetchAll,
  listPackages,
  type NativePackages,
  nativeArch,
  type Sources,
  toBundleFile,
} from './context.ts';
import { fetchDebianPackages } from './debian.ts';
import { fetchImages, selectImages } from './images.ts';
import { fetchRpmPackages } from './rpm.ts';
import { findByChecksum, type Store } from './store.ts';
import type { System } from './systems.ts';
import type { FoundImage } from './workload-images.ts';
import { listWorkloadImages, prepareHelm, type Renderer } from './workloads.ts';

/** The files, packages and images that the hosts of one system need. */
export interface SystemNeeds {
  readonly system: System;
  readonly needs: readonly Needs[];
}

/**
 * Downloads everything into the store and writes SHA256SUMS last. `pinned` is what the roles looked up by checksum.
 * @throws CommandFailed; the next run resumes
 */
export async function makeBundle(
  store: Store,
  systems: readonly SystemNeeds[],
  sources: Sources,
  pinned: readonly Pinned[] = [],
): Promise<void> {
  await assertProgramsInstalled(systems);
  const network = openNetwork(sources.network ?? {}, store.workDir);
  const files = systems.flatMap(({ needs }) => needs.flatMap((need) => need.files ?? []));
  const bundleFiles = files.map(({ urls, sha256 }) => ({ ...toBundleFile(urls, sources), sha256 }));
  await fetchPinned(store, network, selectPinned(pinned, new Set(bundleFiles.map(({ path }) => path))), sources);
  await fetchAll(store, bundleFiles);
  const helm = async (): Promise<string> => {
    const release = findNativeHelm(pinned);
    if (release !== undefined) await fetchPinned(store, network, [release], sources);
    return prepareHelm(store, release && join(store.folder, pathOfPinned(release)));
  };
  const images = selectImages(
    await fetchPackagesAndListImages(store, systems, sources, memoize<void, Promise<string>>(helm)),
    sources,
  );
  await fetchImages(store, images, { sources, network, archs: [...new Set(systems.map(({ system }) => system.arch))] });
  // The metadata has no timestamp, so that equal bundles have equal checksums.
  const metadata = join(store.workDir, bundleMetadataName);
  writeFileSync(metadata, `${JSON.stringify({ schema: formatVersions.bundle, konverge: konvergeVersion })}\n`);
  store.put(bundleMetadataName, metadata, await hashFile(metadata));
  await writeChecksums(store.folder, store.lock());
  rmSync(store.workDir, { recursive: true, force: true });
}

/** The two go together, because the names of some images come from programs in the packages. */
async function fetchPackagesAndListImages(
  store: Store,
  systems: readonly SystemNeeds[],
  sources: Sources,
  helm: Renderer['helm'],
): Promise<readonly FoundImage[]> {
  const found: FoundImage[] = [];
  const rendered = new Set<string>();
  const renderer = { store, helm, kubernetes: sources.kubernetes, apiVersions: new Set<string>() };
  for (const { system, needs } of systems) {
    const context = { store, sources, needs };
    const native = await (system.family === 'debian'
      ? fetchDebianPackages(system, context)
      : fetchRpmPackages(system, context));
    const artifacts = exposeArtifacts(context, native);
    for (const { images } of needs)
      for (const ref of (await images?.(artifacts)) ?? []) found.push({ ref, isCertain: true });
    for (const workload of needs.flatMap(({ workloads }) => workloads ?? [])) {
      // Every control-plane node and every system needs the same workloads.
      const key = JSON.stringify(workload);
      if (rendered.has(key)) continue;
      rendered.add(key);
      found.push(...(await listWorkloadImages(workload, { ...renderer, artifacts })));
    }
  }
  return found;
}

/** Gives resources access to the downloaded files and binaries, from which they derive the images that they need. */
function exposeArtifacts(context: BundleContext, native: NativePackages): FetchedArtifacts {
  const { store } = context;
  const binaries = new Map<string, Promise<string>>();
  const extractBinary = async (name: string): Promise<string> => {
    const needed = listPackages(context).find((candidate) => candidate.name === name) ?? { name, version: undefined };
    const file = await native.find(needed);
    if (file === undefined) throw commandFailed(`no package repository has ${name} for this machine's architecture`);
    await store.fetch(file);
    const binary = join(store.workDir, name);
    const tarStream = native.unpack(join(store.folder, file.path));
    await captureOutput(name, sh`${tarStream} | tar -xO ${`./usr/bin/${name}`} >${binary} && chmod 755 ${binary}`);
    return binary;
  };
  return {
    text: async (sha256) => {
      const path = findByChecksum(store, sha256);
      if (path === undefined) throw new Error(`no file in the bundle has the sha256 ${sha256}`);
      return readFileSync(path, 'utf8');
    },
    output: async (name, args, stdin) => {
      const binary = binaries.get(name) ?? extractBinary(name);
      binaries.set(name, binary);
      return captureOutput(`${name} ${args.join(' ')}`, sh`printf %s ${stdin} | ${await binary} ${args}`);
    },
  };
}

async function captureOutput(command: string, script: Script): Promise<string> {
  const { code, stdout, stderr } = await runLocal(script);
  if (code === 0) return stdout;
  throw commandFailed('cannot determine the images for the bundle', { ran: command, said: stderr });
}

/** The Debian packages of the programs that a bundle needs. */
const packages = { flock: 'util-linux', 'apt-get': 'apt', dnf: 'dnf', rpmkeys: 'rpm', skopeo: 'skopeo' };
type Program = keyof typeof packages;

/** Reports all missing programs before the first download. @throws BadInput */
async function assertProgramsInstalled(systems: readonly SystemNeeds[]): Promise<void> {
  const needed = systems.flatMap(({ system, needs }): readonly Program[] => [
    'flock',
    ...(system.family === 'debian' ? (['apt-get'] as const) : (['dnf', 'rpmkeys'] as const)),
    ...(needs.some(({ images, workloads }) => (images ?? workloads) !== undefined) ? (['skopeo'] as const) : []),
  ]);
  const missing: Program[] = [];
  for (const program of new Set(needed)) if (!(await hasCommand(program))) missing.push(program);
  if (missing.length === 0) return;
  throw badInput(`this bundle requires programs that are not installed: ${missing.join(', ')}`, {
    fix:
      missing.includes('apt-get') || process.platform !== 'linux'
        ? 'create the bundle on Debian or in a Debian container'
        : `run apt-get install ${missing.map((program) => packages[program]).join(' ')}`,
  });
}

const pathOfPinned = ({ kind, sha256 }: Pinned): string => pinnedPath(kind, sha256);

/** Returns the release of Helm for this machine, which renders the charts as the hosts' Helm does. */
const findNativeHelm = (pinned: readonly Pinned[]): Pinned | undefined =>
  pinned.find(({ kind, name }) => kind === 'releases' && /^helm-\d/.test(name) && name.endsWith(`/${nativeArch()}`));

/** Selects what a bundle stores by checksum. Of the releases, these are the ones that hosts download from `neededPaths`. */
function selectPinned(pinned: readonly Pinned[], neededPaths: ReadonlySet<string>): readonly Pinned[] {
  const selected = pinned.filter((entry) => entry.kind !== 'releases' || neededPaths.has(pathOfPinned(entry)));
  return [...new Map(selected.map((entry) => [pathOfPinned(entry), entry])).values()];
}

/** Downloads each unless it is present and intact. @throws CommandFailed if no source has the pinned content */
async function fetchPinned(
  store: Store,
  network: Network,
  pinned: readonly Pinned[],
  { mirrorsOf = (source) => [source] }: Sources,
): Promise<void> {
  await pLimit(maxDownloads).map(pinned, async (entry) => {
    const { name, sha256 } = entry;
    const path = pathOfPinned(entry);
    const file = join(store.folder, path);
    if (existsSync(file) && (await hashFile(file)) === sha256) return store.keep(path, sha256);
    const content = await fetchContent(network, entry.sources.flatMap(mirrorsOf), sha256);
    if (content.file === undefined) {
      throw commandFailed(`${name}: download failed from every source`, {
        said: content.failures.join('\n'),
        fix: 'run the same command again when a source is available; completed downloads are kept',
      });
    }
    if (content.sha256 === sha256) return store.put(path, content.file, sha256);
    throw commandFailed(`${name}: checksum mismatch: got ${content.sha256}, expected ${sha256}`, {
      fix: 'if upstream replaced it on purpose, run `npx konverge lock --update`, or correct its sha256 in the vars',
    });
  });
}
