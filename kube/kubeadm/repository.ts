import { acceptNotes, packageRepo } from '../../lib/index.ts';
import { listKeyFaults } from '../../lib/resources/packages/repo-definition.ts';
import type { PackageRepositories } from '../downloads/sources.ts';
import type { KubePackagesVars } from './packages.ts';

type Repositories = Pick<KubePackagesVars, 'deb' | 'rpm'>;

/**
 * Marks the repositories of a bundle or a `mirror` that serves its key over HTTP. The operator has chosen that server,
 * and no checksum could be pinned, because upstream extends the key.
 */
export function trustingMirror({ deb, rpm }: PackageRepositories): Repositories {
  const mark = (base: string, key: string): { trustsMirror?: true } =>
    key.startsWith('http://') && URL.parse(key)?.origin === URL.parse(base)?.origin ? { trustsMirror: true } : {};
  return { deb: { ...deb, ...mark(deb.uri, deb.key.url) }, rpm: { ...rpm, ...mark(rpm.baseurl, rpm.key.url) } };
}

/** The repository of the Kubernetes packages. Only the key of `trustingMirror` may be unverified. */
export function kubernetesRepo(repositories: Repositories): ReturnType<typeof packageRepo> {
  const { trustsMirror: _deb, ...deb } = repositories.deb;
  const { trustsMirror: _rpm, ...rpm } = repositories.rpm;
  const resource = packageRepo('kubernetes', { deb, rpm });
  const isTrusted = [repositories.deb, repositories.rpm].every(
    ({ trustsMirror, key }) => trustsMirror === true || listKeyFaults('kubernetes', key).length === 0,
  );
  return isTrusted ? acceptNotes(resource, 'repository-key-unverified') : resource;
}
