import { copyFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Artefact, artefactPath, build, isBuilt } from './artefact.ts';
import { images, mirrorRootfs, mirrorTree, systems } from './artefacts.ts';
import { lockPath, mirror, mirrorContainer, network } from './layout.ts';
import { containerState, ensureImage, podman, removeContainer } from './podman.ts';

/**
 * Starts the mirror, a container whose web server and registry serve files from the cache. Files for systems other than
 * Debian 12 are served if they have been built; `required` is built first.
 */
export async function upMirror(required: readonly Artefact[] = []): Promise<void> {
  for (const artefact of required) await build(artefact);
  const extraTrees = Object.values(systems)
    .flatMap(({ served }) => served)
    .filter(isBuilt)
    .map((artefact) => ({ name: artefact.name, path: `${artefactPath(artefact)}/www` }));
  const image = await ensureImage(mirrorRootfs);
  const tree = await build(mirrorTree);
  const registry = await build(images);
  copyFileSync(`${tree}/www/lab-lock.json`, lockPath);
  const parts = [image, tree, registry, ...extraTrees.map(({ path }) => path)];
  if (!(await isCurrent(parts))) {
    await removeContainer(mirrorContainer);
    const options = [
      ['--name', mirrorContainer, '--hostname', mirror.name, '--network', `${network.name}:ip=${network.mirror}`],
      ['--publish', `127.0.0.1:${mirror.publishedPort}:${mirror.port}`],
      ['--publish', `127.0.0.1:${mirror.publishedRegistryPort}:${mirror.registryPort}`],
      ['--volume', `${tree}/www:/srv/www:ro`, '--volume', `${registry}:/srv/registry:ro`, '--stop-timeout', '2'],
      ...extraTrees.map(({ name, path }) => ['--volume', `${path}:/srv/besides/${name}:ro`]),
      // The hosts' DNS queries come here, and fail with an ICMP error. Without that error, a lookup waits five seconds.
      ['--sysctl', 'net.ipv4.icmp_ratemask=0'],
      ['--label', `${contentLabel}=${labelValue(parts)}`],
    ].flat();
    await podman`podman run --detach ${options} ${image} sh /lab/serve.sh`;
  }
  await waitForHttp(`http://127.0.0.1:${mirror.publishedPort}/SHA256SUMS`);
  await waitForHttp(`http://127.0.0.1:${mirror.publishedRegistryPort}/v2/`);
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
