import { onTestFinished } from 'vitest';
import { sh } from '../../../../lib/script/sh.ts';
import type { Machine } from '../machine.ts';
import { testImage } from '../podman.ts';

export const dir = '/srv/shop';

/** A service that ends at once on SIGTERM, so that stopping it takes no time. */
export const service = (name: string, ...rows: string[]): string =>
  [`  ${name}:`, `image: ${testImage}`, `command: [sh, -c, 'trap exit TERM; sleep infinity & wait']`, ...rows].join(
    '\n    ',
  );

export const composeFile = (...services: string[]): string => `services:\n${services.join('\n')}\n`;

/** Prints each running service with its variable COLOR. */
export const listRunning = sh`for id in $(podman ps --quiet); do
  podman inspect --format '{{index .Config.Labels "com.docker.compose.service"}} {{.Config.Env}}' "$id"
done | sed -E 's/ .*COLOR=([a-z]+).*/=\1/; s/ .*//' | sort | xargs`;

/**
 * Serves Docker's API with the machine's podman, and returns the variables with which the real `docker` and
 * `docker compose` use it. `docker-compose` must be on PATH.
 */
export async function serveDockerApi(host: Machine): Promise<Readonly<Record<string, string>>> {
  const pid = await host.sh(sh`plugin=$(PATH=${process.env['PATH'] ?? ''}; command -v docker-compose)
mkdir -p /srv/docker/cli-plugins; ln -s "$plugin" /srv/docker/cli-plugins/docker-compose
podman system service --time 0 unix:///run/api.sock >/dev/null 2>&1 & echo $!
until [ -S /run/api.sock ]; do sleep 0.1; done`);
  onTestFinished(async () => void (await host.sh(sh`kill ${pid}`)));
  return { DOCKER_HOST: 'unix:///run/api.sock', DOCKER_CONFIG: '/srv/docker' };
}
