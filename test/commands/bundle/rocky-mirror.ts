import { execFile } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { ServedFile } from '../../support/file-server.ts';
import { type FakePackage, rpmRepository } from '../../support/package-fixtures.ts';
import { createSigner, type Signer, stopGpgAgent } from '../../support/signing.ts';
import { baseOs, kubernetes } from './rocky-system.ts';

const run = promisify(execFile);

/** The files of a mirror by URL path, and the fingerprint of its signing key. */
export interface RockyMirror {
  readonly files: Record<string, ServedFile>;
  readonly fingerprint: string;
}

const emptyPaths = ['AppStream', 'CRB', 'extras'].map((name) => `rocky/9/${name}/x86_64/os`);

const comps = `<?xml version="1.0" encoding="UTF-8"?>
<comps><group><id>core</id><name>Core</name><name xml:lang="ja">コア</name><description/><default>false</default><uservisible>false</uservisible><packagelist>
<packagereq type="mandatory">policy</packagereq><packagereq type="mandatory">rocky-release</packagereq><packagereq type="default">fonts</packagereq>
<packagereq type="mandatory">only-on-s390x</packagereq>
</packagelist></group></comps>`;

const modules = `---
document: modulemd
version: 2
data:
  name: web
  stream: "3"
  version: 1
  context: c0ffee
  arch: x86_64
  summary: made for a test
  description: made for a test
  license: { module: [none] }
  artifacts: { rpms: ["web-0:3.0-1.noarch"] }
...
`;

const rockyPackages: readonly FakePackage[] = [
  { name: 'policy', version: '1.0-1' },
  { name: 'fonts', version: '1.0-1' },
  { name: 'rocky-release', version: '9.7-1', provides: ['system-release(releasever) = 9'] },
  { name: 'socat', version: '1.7-1' },
  { name: 'socat', version: '1.8-1', depends: ['(socat-selinux if policy)'], head: ['Recommends: fonts'] },
  { name: 'socat-selinux', version: '1.8-1' },
  { name: 'web', version: '1.0-1' },
  { name: 'web', version: '3.0-1', head: ['ModularityLabel: web:3:1:c0ffee'] },
];

const kubernetesPackages: readonly FakePackage[] = [
  { name: 'kubelet', version: '1.36.4-150500.1.1', depends: ['socat'], program: 'echo kubelet of "$1"' },
  { name: 'kubelet', version: '1.36.5-150500.1.1' },
];

/** Builds a minimal Rocky Linux mirror and a repository with the layout of pkgs.k8s.io. */
export async function createRockyMirror(): Promise<RockyMirror> {
  const home = mkdtempSync(join(tmpdir(), 'kr-'));
  try {
    return await buildMirror(home);
  } finally {
    await stopGpgAgent(home);
    rmSync(home, { recursive: true });
  }
}

async function buildMirror(home: string): Promise<RockyMirror> {
  const [rockySigner, kubernetesSigner] = [await createSigner(home, 'rocky'), await createSigner(home, 'obs')];
  const baseRepo = await rpmRepository(join(home, 'rocky'), rockyPackages, rockySigner);
  writeFileSync(join(baseRepo, 'modules.yaml'), modules);
  writeFileSync(join(baseRepo, 'comps.xml'), comps);
  await run('modifyrepo_c', ['--mdtype=modules', join(baseRepo, 'modules.yaml'), join(baseRepo, 'repodata')]);
  await run('modifyrepo_c', ['--mdtype=group', join(baseRepo, 'comps.xml'), join(baseRepo, 'repodata')]);
  const emptyRepo = await rpmRepository(join(home, 'empty'), []);
  for (const repo of [baseRepo, emptyRepo]) {
    await rockySigner.detachSign(join(repo, 'repodata/repomd.xml'), join(repo, 'repodata/repomd.xml.asc'));
  }
  const kubernetesRepo = await rpmRepository(join(home, 'kubernetes'), kubernetesPackages, kubernetesSigner);
  // Invalid group metadata must not stop the bundle.
  const invalidComps = join(home, 'comps.xml');
  writeFileSync(invalidComps, 'not XML');
  await run('modifyrepo_c', ['--mdtype=group', invalidComps, join(kubernetesRepo, 'repodata')]);
  const fingerprint = await readFingerprint(home, 'rocky');
  const files = {
    ...serveFolder(baseRepo, baseOs),
    ...Object.assign({}, ...emptyPaths.map((path) => serveFolder(emptyRepo, path))),
    ...serveFolder(kubernetesRepo, kubernetes),
    '/rocky/RPM-GPG-KEY-Rocky-9': serveKey(rockySigner),
    [`/${kubernetes}/repodata/repomd.xml.key`]: serveKey(kubernetesSigner),
  };
  return { files, fingerprint };
}

const serveKey = ({ armored }: Signer): ServedFile => ({ body: Buffer.from(armored) });

async function readFingerprint(home: string, name: string): Promise<string> {
  const { stdout } = await run('gpg', ['--homedir', home, '--with-colons', '--list-keys', name]);
  return /^fpr:+([0-9A-F]+):/m.exec(stdout)?.[1] ?? '';
}

/** Returns the files under a folder, keyed by their URL paths under `path`. */
export const serveFolder = (folder: string, path: string): Record<string, ServedFile> =>
  Object.fromEntries(
    readdirSync(folder, { recursive: true })
      .map(String)
      .filter((name) => statSync(join(folder, name)).isFile())
      .map((name) => [join('/', path, name), { body: readFileSync(join(folder, name)) }]),
  );
