import { acceptNotes, packageRepo } from '../../lib/index.ts';

/**
 * The repository of the Kubernetes packages. A bundle or a `mirror` may serve its key over HTTP: the operator has chosen
 * that server, and no checksum could be pinned, because upstream extends the key.
 */
export const kubernetesRepo = (options: Parameters<typeof packageRepo>[1]): ReturnType<typeof packageRepo> =>
  acceptNotes(packageRepo('kubernetes', options), 'repository-key-unverified');
