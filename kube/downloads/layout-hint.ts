import { posix } from 'node:path';
import type { KonvergeError } from '../../lib/index.ts';
import { findImageLayout } from './mirrors.ts';

/** The images of kubeadm and the presets whose path depends on `mirror.imageLayout`. */
const nestedImages = ['coredns/coredns', 'metrics-server/metrics-server', 'dns/k8s-dns-node-cache'];

/** Returns the hint for an image name without a tag, or undefined if the other layout cannot help. */
function suggestLayout(image: string): string | undefined {
  const flat = posix.basename(image);
  const nested = nestedImages.find((path) => posix.basename(path) === flat);
  if (nested === undefined || image.startsWith('docker.io/')) return undefined;
  const isNested = image.endsWith(`/${nested}`);
  const repository = image.slice(0, -`/${isNested ? nested : flat}`.length);
  const [layout, path] = isNested ? ['flat', flat] : ['upstream', nested];
  if ((findImageLayout(repository) ?? layout) !== layout) return undefined;
  return `if the mirror has ${repository}/${path}, set mirror.imageLayout to ${layout}`;
}

/** Names the other layout in the fix of an error that reports a failed pull of one of these images from a mirror. */
export function withLayoutHint(error: KonvergeError): KonvergeError {
  const { said = '', fix } = error.details;
  const [hint] = `${error.message}\n${said}`
    .split('\n')
    .filter((line) => /^cannot pull [^\s,]+(?: |$)|ImagePull/.test(line))
    .flatMap((line) => line.split(/[\s"\\]+/))
    .flatMap((word) => /^([^/]+\/[^:]+):[\w.-]+$/.exec(word)?.[1] ?? [])
    .flatMap((image) => suggestLayout(image) ?? []);
  return hint === undefined ? error : error.with({ fix: fix === undefined ? hint : `${hint}; otherwise ${fix}` });
}
