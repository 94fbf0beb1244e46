import { execFileSync } from 'node:child_process';
import { root } from '../architecture/imports.ts';

/** Builds dist/, so that processes spawned by tests load konverge the way users do. */
export function setup(): void {
  execFileSync(process.execPath, ['scripts/build/build.ts'], { cwd: root, stdio: 'inherit' });
}
