// Runs the real `ensure` in a shell of this machine.

import { lstatSync, mkdtempSync, readdirSync, readFileSync, readlinkSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeAll, vi } from 'vitest';
import { connectLocal, type Session } from '../../../lib/connection/index.ts';
import { asKonvergeError } from '../../../lib/core/errors.ts';
import { type EnsureContext, ensureAll } from '../../../lib/engine/ensure.ts';
import { type AnyResource, command, lines, sh } from '../../../lib/index.ts';
import { restorablePaths, restoreFiles } from '../../../lib/resources/handlers/rollback.ts';

export let local: Session;
/** The `XDG_STATE_HOME` of `local`. */
export let stateHome: string;

/** Opens `local` for the tests of one file. They compare its state directory, so it gets its own. */
export const useLocalSession = (): void =>
  beforeAll(async () => {
    stateHome = mkdtempSync(join(tmpdir(), 'konverge-state-'));
    vi.stubEnv('XDG_STATE_HOME', stateHome);
    local = await connectLocal().finally(() => vi.unstubAllEnvs());
    return () => local.close().finally(() => rmSync(stateHome, { recursive: true }));
  });

export const withSequence = (runSequence: Session['runSequence']): Session =>
  Object.assign(Object.create(null), {
    host: local.host,
    run: local.run.bind(local),
    upload: local.upload.bind(local),
    runSequence,
  });

/** Returns the events and the error of one `ensure`. */
export async function ensure(session: Session, resources: readonly AnyResource[], more: Partial<EnsureContext> = {}) {
  const log: unknown[] = [];
  const context: EnsureContext = {
    session,
    check: false,
    changed: new WeakSet(),
    probe: (scripts) => session.run(scripts, { repeatable: true }),
    beforeApply: () => Promise.resolve(),
    afterApply: () => {},
    throwIfInterrupted: () => {},
    assertPlanned: () => {},
    note: (text) => void log.push(text),
    reportOutput: (what, text) => void log.push([what, text]),
    report: ({ id }, status, changes) => void log.push({ id, status, changes }),
    ...more,
  };
  await ensureAll(context, resources).catch((thrown: unknown) => {
    const { code, message, details } = asKonvergeError(thrown);
    const withoutDuration = message.replace(/(\(exit \d+), [^)]*/, '$1');
    log.push({ code, message: withoutDuration, said: details.said, touched: details.touched, place: details.place });
  });
  return JSON.parse(JSON.stringify(log).replaceAll(/\.konverge\.\w+/g, '.konverge.RANDOM'));
}

/** Lists `path` and all below it in `dir`: each entry as `PATH TYPE MODE TARGET`, and each line of a file as `PATH:LINE`. */
function describeEntry(dir: string, path: string): readonly string[] {
  const location = join(dir, path);
  const stats = lstatSync(location);
  const entry = (type: string, target = '') => `${path} ${type} ${(stats.mode & 0o7777).toString(8)} ${target}`;
  if (stats.isSymbolicLink()) return [entry('l', readlinkSync(location))];
  if (stats.isDirectory())
    return [entry('d'), ...readdirSync(location).flatMap((name) => describeEntry(dir, `${path}/${name}`))];

  const text = readFileSync(location, 'utf8');
  const content = text === '' ? [] : text.replace(/\n$/, '').split('\n');
  return [entry('f'), ...content.map((line) => `${path}:${line}`)];
}

/** Starts no process, because tests call it after every script. */
export const listTree = (dir: string): string => `${describeEntry(dir, '.').toSorted().join('\n')}\n`;

/** A stub of a `service` whose `validate` fails. It saves and restores the files with the code of the real one. */
export const rejectingService = (watched: readonly AnyResource[]): AnyResource => ({
  ...command('validate', {
    run: lines(restoreFiles(watched.flatMap(restorablePaths)), sh`exit 1`),
    unless: sh`false`,
  }),
  watches: watched.map((resource) => ({ resource, stamp: false, backup: true })),
});
