import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { z } from 'zod';
import { $ } from 'zx/core';
import { sshArguments } from './identity.ts';
import { type ContainerName, hostNames, stateDir } from './layout.ts';

/** Maps each fact, such as `file /etc/hosts`, to its fields. */
export type Snapshot = Readonly<Record<string, Readonly<Record<string, string>>>>;

const script = join(import.meta.dirname, 'recipes', 'snapshot.sh');

/** Units whose state changes on login, on a schedule, on demand or when a container starts. */
const volatileUnits =
  /^unit (user@|user-runtime-dir@|run-user-|session-|logrotate|dpkg-db-backup|systemd-tmpfiles-clean|systemd-hostnamed|systemd-timedated|systemd-localed|polkit|NetworkManager-dispatcher|man-db|run-containerd|var-lib-containerd-tmpmounts|var-lib-kubelet-pods|run-netns|-?\.mount)/;

/** Reads a host's files, units, packages and kernel settings; changes nothing on it. */
export async function takeSnapshot(name: ContainerName): Promise<Snapshot> {
  const source = readFileSync(script, 'utf8');
  const run = await $({ quiet: true, input: source })`ssh ${sshArguments(name)} sh -s`;
  return parseSnapshot(run.stdout);
}

export function parseSnapshot(text: string): Snapshot {
  const facts: Record<string, Record<string, string>> = {};
  for (const line of text.split('\n')) {
    const [kind = '', name = '', ...fields] = line.split('\t');
    if (name === '') continue;
    // The checksum becomes a field of the file's fact.
    const key = `${kind === 'sum' ? 'file' : kind} ${name}`;
    if (volatileUnits.test(key)) continue;
    const fact = facts[key] ?? {};
    for (const field of fields) {
      const [label = '', ...value] = field.split('=');
      if (value.join('=') !== '') fact[label] = value.join('=');
    }
    facts[key] = fact;
  }
  return facts;
}

/** Returns one line for each fact that differs, sorted. */
export function compareSnapshots(before: Snapshot, after: Snapshot): readonly string[] {
  const keys = [...new Set([...Object.keys(before), ...Object.keys(after)])].toSorted();
  return keys.flatMap((key) => {
    const [old, now] = [before[key], after[key]];
    if (old === undefined) return [`+ ${key}  ${formatFact(now)}`];
    if (now === undefined) return [`- ${key}  ${formatFact(old)}`];
    const labels = [...new Set([...Object.keys(old), ...Object.keys(now)])];
    const differences = labels.filter((label) => old[label] !== now[label]);
    if (differences.length === 0) return [];
    return [
      `~ ${key}  ${differences.map((label) => `${label}: ${old[label] ?? '–'} → ${now[label] ?? '–'}`).join(', ')}`,
    ];
  });
}

export const snapshotAllHosts = async (names: readonly ContainerName[] = hostNames): Promise<readonly Snapshot[]> =>
  Promise.all(names.map((name) => takeSnapshot(name)));

/** Compares two results of `snapshotAllHosts`. Each line starts with the host name. */
export const compareAllHosts = (
  before: readonly Snapshot[],
  after: readonly Snapshot[],
  names: readonly ContainerName[] = hostNames,
): readonly string[] =>
  names.flatMap((name, i) => compareSnapshots(before[i] ?? {}, after[i] ?? {}).map((line) => `${name} ${line}`));

function formatFact(fact: Readonly<Record<string, string>> | undefined): string {
  return Object.entries(fact ?? {})
    .map(([label, value]) => `${label}=${value}`)
    .join(' ');
}

const snapshotPath = (name: ContainerName): string => join(stateDir, 'snapshots', `${name}.json`);
const snapshotSchema = z.record(z.string(), z.record(z.string(), z.string()));

/** Saves a snapshot of the host, and prints how it differs from the previous one. */
export async function saveSnapshot(name: ContainerName): Promise<void> {
  const path = snapshotPath(name);
  const now = await takeSnapshot(name);
  const summary = `${name}: ${Object.keys(now).length} facts`;
  if (existsSync(path)) {
    const differences = compareSnapshots(snapshotSchema.parse(JSON.parse(readFileSync(path, 'utf8'))), now);
    console.log(differences.length === 0 ? `${summary}, no changes` : `${summary}, ${differences.length} changed`);
    for (const line of differences) console.log(`  ${line}`);
  } else {
    console.log(`${summary}, the first snapshot`);
  }
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, JSON.stringify(now, null, 1));
}
