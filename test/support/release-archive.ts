import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Artifact } from '../../lib/index.ts';
import { serve } from './file-server.ts';
import { tempDir } from './resource-harness.ts';

const placeholder = (name: string, sha256: string) => ({ urls: [`https://mirror.example/${name}`], sha256 });

/** Placeholder sources for tests that only plan. Nothing is downloaded from them. */
export const sources = { amd64: placeholder('amd64', 'a'.repeat(64)), arm64: placeholder('arm64', 'b'.repeat(64)) };

export const shellStub = (script: string): string => `#!/bin/sh\n${script}\n`;

/** Serves a release archive that contains `files`, a map from path to content. */
export async function serveRelease(files: Readonly<Record<string, string>>): Promise<Artifact> {
  const folder = await tempDir();
  for (const [path, content] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, 'src', path)), { recursive: true });
    writeFileSync(join(folder, 'src', path), content, { mode: 0o755 });
  }
  const tarball = join(folder, 'release.tar.gz');
  execFileSync('tar', ['-czf', tarball, '-C', join(folder, 'src'), '.']);
  return serveArtifact(readFileSync(tarball));
}

/** Serves `body` from a local server as an amd64 artifact. */
export async function serveArtifact(body: Buffer): Promise<Artifact> {
  const { url } = await serve({ '/file': { body } });
  return { amd64: { urls: [`${url}/file`], sha256: createHash('sha256').update(body).digest('hex') } };
}
