import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { commandFailed } from '../../lib/core/errors.ts';
import { memoize } from '../../lib/core/memoize.ts';
import { konvergeVersion } from '../../lib/core/package-version.ts';
import type { Pinned } from '../../lib/core/pin-recorder.ts';
import { bundleMetadataName, formatVersions } from '../../lib/core/stored-format.ts';
import { hashFile } from '../../lib/local/hash-file.ts';
import { runLocal } from '../../lib/local/local-shell.ts';
import type { FetchedArtifacts, Needs } from '../../lib/resources/needs.ts';
import { type Script, sh } from '../../lib/script/sh.ts';
import { openNetwork } from '../lock/network.ts';
import { writeChecksums } from './checksums.ts';
import {
  type BundleContext,
  fetchAll,
  listPackages,
  type NativePackages,
  type Sources,
  toBundleFile,
} from './context.ts';
import { fetchDebianPackages } from './debian.ts';
import { fetchImages, selectImages } from './image-list.ts';
import { fetchPinned, findNativeHelm, pathOfPinned, selectPinned } from './pinned.ts';
import { assertProgramsInstalled } from './programs.ts';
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
  writeChecksums(store.folder, store.lock());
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
