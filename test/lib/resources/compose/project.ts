import { sh } from '../../../../lib/script/sh.ts';
import { testImage } from '../podman.ts';

export const dir = '/srv/shop';

/** A service that ends at once on SIGTERM, so that stopping it takes no time. */
export const service = (name: string, ...rows: string[]): string =>
  [`  ${name}:`, `image: ${testImage}`, `command: [sh, -c, 'trap exit TERM; sleep infinity & wait']`, ...rows].join(
    '\n    ',
  );

export const composeFile = (...services: string[]): string => `services:\n${services.join('\n')}\n`;

/** Prints each running service with its variable COLOR. */
export const listRunning = (engine: 'docker' | 'podman') => sh`for id in $(${engine} ps --quiet); do
  ${engine} inspect --format '{{index .Config.Labels "com.docker.compose.service"}} {{.Config.Env}}' "$id"
done | sed -E 's/ .*COLOR=([a-z]+).*/=\1/; s/ .*//' | sort | xargs`;

/** Makes the variable TAG the tag of a service's image. */
export const withTag = (text: string): string => text.replace(testImage, `${testImage}:\${TAG}`);
