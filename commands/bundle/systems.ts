import { getOwn } from '../../lib/core/objects.ts';
import { unameMachines } from '../../lib/resources/facts/arch.ts';
import type { Arch } from '../../lib/resources/facts/facts.ts';
import type { DebianSystem } from './debian.ts';
import type { RpmSystem } from './rpm.ts';

/** A distribution release and architecture. */
export type System = DebianSystem | RpmSystem;

/** The releases that can be bundled. */
const releases: Readonly<Record<string, (arch: Arch) => System>> = {
  debian11: (arch) => debian('bullseye', arch),
  debian12: (arch) => debian('bookworm', arch),
  debian13: (arch) => debian('trixie', arch),
  // https://rockylinux.org/resources/gpg-key-info
  rocky9: (arch) => rocky('9', '21CB256AE16FC54C6E652949702D426D350D275D', arch),
};

/** Parses a name such as `debian12/amd64`. Returns undefined if the system is not supported. */
export function parseSystem(name: string): System | undefined {
  const [release = '', arch] = name.split('/');
  return arch === 'amd64' || arch === 'arm64' ? getOwn(releases, release)?.(arch) : undefined;
}

export const systemNames = Object.keys(releases).map((name) => `${name}/amd64`);

function debian(codename: string, arch: Arch): System {
  // Includes every component that a host may have enabled, because the role package-repos keeps them enabled.
  const components = ['main', 'contrib', 'non-free', 'non-free-firmware'];
  const signedBy = '/usr/share/keyrings/debian-archive-keyring.gpg';
  return {
    family: 'debian',
    arch,
    archives: [
      { path: 'debian', suites: [codename, `${codename}-updates`], components, signedBy },
      { path: 'debian-security', suites: [`${codename}-security`], components, signedBy },
    ],
  };
}

function rocky(major: string, fingerprint: string, arch: Arch): System {
  // Includes CRB, because the role package-repos keeps it enabled on a host that has it.
  const names = ['BaseOS', 'AppStream', 'CRB', 'extras'];
  return {
    family: 'rhel',
    arch,
    platform: `el${major}`,
    repositories: names.map((name) => `rocky/${major}/${name}/${unameMachines[arch]}/os`),
    key: { path: `rocky/RPM-GPG-KEY-Rocky-${major}`, fingerprint },
    installed: ['@core'],
  };
}
