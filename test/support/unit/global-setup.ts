import { chmodSync, chownSync, mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestProject } from 'vitest/node';
import { selectShells } from '../shells.ts';
import { linkBasePrograms } from './base-programs.ts';
import { findOrdinaryUser, type User } from './ordinary-user.ts';

export interface UnitEnvironment {
  /** The only folder on PATH. */
  readonly path: string;
  /** Empty and writable. */
  readonly home: string;
  /** Whom the workers become, if they start as root. */
  readonly user: User | undefined;
}

declare module 'vitest' {
  interface ProvidedContext {
    unitEnvironment: UnitEnvironment;
  }
}

/** Prepares what restrict.ts applies in each worker. */
export function setup(project: TestProject): () => void {
  const folder = mkdtempSync(join(tmpdir(), 'konverge-unit-'));
  const [path, home] = [join(folder, 'bin'), join(folder, 'home')];
  for (const each of [path, home]) mkdirSync(each);
  for (const each of [folder, path]) chmodSync(each, 0o755);
  chmodSync(home, 0o777);
  const shells = selectShells(project.config.env['KONVERGE_SHELLS']).map((shell) => shell.replace(/ .*/, ''));
  linkBasePrograms(path, shells);
  // With --update, the workers write snapshots into the checkout.
  const writesSnapshots = project.vitest.config.snapshotOptions.updateSnapshot === 'all';
  const user = process.getuid?.() === 0 && !writesSnapshots ? findOrdinaryUser(project.config.root) : undefined;
  if (user !== undefined) allowCoverageFiles(project, user);
  project.provide('unitEnvironment', { path, home, user });
  return () => rmSync(folder, { recursive: true, force: true });
}

/** Each worker writes its coverage to a folder that vitest has created as root. */
function allowCoverageFiles(project: TestProject, { uid, gid }: User): void {
  const { enabled, reportsDirectory } = project.vitest.config.coverage;
  if (!enabled) return;
  for (const name of readdirSync(reportsDirectory)) chownSync(join(reportsDirectory, name), uid, gid);
}
