import { copyFileSync, mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { $ } from 'zx/core';
import { type Artefact, build, isBuilt } from './artefact.ts';
import { images, mirrorRootfs, mirrorTree, systems } from './artefacts.ts';
import { lockPath, mirror, mirrorContainer, network, stateDir } from './layout.ts';
import { containerState, ensureImage, podman, removeContainer } from './podman.ts';

/** The files for systems other than Debian 12, as hard links. The running mirror serves whatever is added here. */
const otherSystemsDir = join(stateDir, 'mirror');

/**
 * Starts the mirror, a container whose web server and registry serve files from the cache. A new mirror serves the files for
 * every system that has been built. `required` is built and added without a restart.
 */
export async function upMirror(required: readonly Artefact[] = []): Promise<void> {
  const image = await ensureImage(mirrorRootfs);
  const tree = await build(mirrorTree);
  const registry = await build(images);
  copyFileSync(`${tree}/www/lab-lock.json`, lockPath);
  const parts = [image, tree, registry];
  if (!(await isCurrent(parts))) {
    await removeContainer(mirrorContainer);
    await serveOnlyBuiltSystems();
    const options = [
      ['--name', mirrorContainer, '--hostname', mirror.name, '--network', `${network.name}:ip=${network.mirror}`],
      ['--publish', `127.0.0.1:${mirror.publishedPort}:${mirror.port}`],
      ['--publish', `127.0.0.1:${mirror.publishedRegistryPort}:${mirror.registryPort}`],
      ['--volume', `${tree}/www:/srv/www:ro`, '--volume', `${registry}:/srv/registry:ro`, '--stop-timeout', '2'],
      ['--volume', `${otherSystemsDir}:/srv/besides:ro`],
      // The hosts' DNS queries come here, and fail with an ICMP error. Without that error, a lookup waits five seconds.
      ['--sysctl', 'net.ipv4.icmp_ratemask=0'],
      ['--label', `${contentLabel}=${labelValue(parts)}`],
    ].flat();
    await podman`podman run --detach ${options} ${image} sh /lab/serve.sh`;
  }
  for (const artefact of required) await serve(artefact);
  await waitForHttp(`http://127.0.0.1:${mirror.publishedPort}/SHA256SUMS`);
  await waitForHttp(`http://127.0.0.1:${mirror.publishedRegistryPort}/v2/`);
}

async function serveOnlyBuiltSystems(): Promise<void> {
  rmSync(otherSystemsDir, { recursive: true, force: true });
  mkdirSync(otherSystemsDir, { recursive: true });
  const served = Object.values(systems).flatMap((system) => system.served);
  for (const artefact of served.filter(isBuilt)) await serve(artefact);
}

/** Replaces files of the same name, such as the package index of an earlier build. */
async function serve(artefact: Artefact): Promise<void> {
  await $({ quiet: true })`cp --archive --link --force ${await build(artefact)}/www/. ${otherSystemsDir}`;
}

const contentLabel = 'konverge-lab.content';
const labelValue = (parts: readonly string[]): string => parts.join(' ');

async function isCurrent(parts: readonly string[]): Promise<boolean> {
  if ((await containerState(mirrorContainer)) !== 'running') return false;
  const format = `{{index .Config.Labels "${contentLabel}"}}`;
  const result = await podman`podman inspect --type container --format ${format} ${mirrorContainer}`;
  return result.stdout.trim() === labelValue(parts);
}

export async function waitForHttp(url: string): Promise<void> {
  const deadline = Date.now() + 30_000;
  for (;;) {
    const status = await fetch(url).then(
      (response) => response.status,
      () => 0,
    );
    if (status === 200) return;
    if (Date.now() > deadline) throw new Error(`the mirror is not reachable: ${url} (last status ${status})`);
    await sleep(200);
  }
}
