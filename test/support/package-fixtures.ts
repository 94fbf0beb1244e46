import { execFile } from 'node:child_process';
import { chmod, mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { Signer } from './signing.ts';

const run = promisify(execFile);

export interface FakePackage {
  readonly name: string;
  readonly version: string;
  readonly depends?: readonly string[];
  readonly provides?: readonly string[];
  /** Adds a maintainer script that starts NAME.service, as debhelper does. */
  readonly service?: boolean;
  /** A shell script to install as /usr/bin/NAME. */
  readonly program?: string;
  /** Additional lines for the control file, or for the preamble of the spec file. */
  readonly head?: readonly string[];
}

/** Builds an unsigned flat apt repository, the layout of pkgs.k8s.io, and returns its directory. */
export async function debRepository(dir: string, packages: readonly FakePackage[]): Promise<string> {
  const repo = join(dir, 'deb');
  for (const item of packages) {
    const root = join(dir, 'build', `${item.name}_${item.version}`);
    await mkdir(join(root, 'DEBIAN'), { recursive: true });
    await mkdir(join(root, 'etc'), { recursive: true });
    await writeFile(join(root, 'DEBIAN/control'), control(item));
    await writeFile(join(root, 'DEBIAN/conffiles'), `/etc/${item.name}.conf\n`);
    await writeFile(join(root, `etc/${item.name}.conf`), `from ${item.version}\n`);
    await writeFile(join(root, 'DEBIAN/postinst'), item.service === true ? postinst(item.name) : '#!/bin/sh\n', {
      mode: 0o755,
    });
    if (item.program !== undefined) {
      await mkdir(join(root, 'usr/bin'), { recursive: true });
      await writeFile(join(root, 'usr/bin', item.name), `#!/bin/sh\n${item.program}\n`, { mode: 0o755 });
    }
    await mkdir(repo, { recursive: true });
    await run('dpkg-deb', ['-Znone', '--build', '--root-owner-group', root, repo]);
  }
  await indexDeb(repo);
  // apt reads the repository as the user _apt.
  await chmod(dir, 0o755);
  return repo;
}

export async function indexDeb(repo: string): Promise<void> {
  const { stdout } = await run('apt-ftparchive', ['packages', '.'], { cwd: repo });
  await writeFile(join(repo, 'Packages'), stdout);
  const release = await run('apt-ftparchive', ['release', '.'], { cwd: repo });
  await writeFile(join(repo, 'Release'), release.stdout);
}

const control = ({ name, version, depends = [], provides = [], head = [] }: FakePackage): string =>
  [
    `Package: ${name}`,
    `Version: ${version}`,
    'Architecture: all',
    'Maintainer: Test <test@example.org>',
    ...(depends.length > 0 ? [`Depends: ${depends.join(', ')}`] : []),
    ...(provides.length > 0 ? [`Provides: ${provides.join(', ')}`] : []),
    ...head,
    'Description: made for a test',
    '',
  ].join('\n');

const postinst = (name: string): string => `#!/bin/sh
set -e
if [ "$1" = configure ] && [ -d /run/systemd/system ]; then
  systemctl --system daemon-reload
  if [ -n "$2" ]; then action=restart; else action=start; fi
  deb-systemd-invoke $action ${name}.service
fi
`;

/** Builds a dnf repository and returns its directory. The packages are signed if a key is given. */
export async function rpmRepository(
  dir: string,
  packages: readonly FakePackage[],
  key?: Pick<Signer, 'signRpms'>,
): Promise<string> {
  const repo = join(dir, 'rpm');
  await mkdir(repo, { recursive: true });
  await Promise.all(
    packages.map(async (item) => {
      const spec = join(dir, `${item.name}-${item.version}.spec`);
      await writeFile(spec, specFile(item));
      await run('rpmbuild', [
        '-bb',
        '--define',
        `_topdir ${dir}/top-${item.name}-${item.version}`,
        '--define',
        `_rpmdir ${repo}`,
        spec,
      ]);
    }),
  );
  await key?.signRpms(repo);
  await run('createrepo_c', ['-q', repo]);
  return repo;
}

/** A version such as `1.29.6-150500.1.1` is split into version and release. */
function specFile({ name, version, depends = [], provides = [], program, head = [] }: FakePackage): string {
  const [upstream = '', release = '1'] = version.split('-');
  return [
    `Name: ${name}`,
    `Version: ${upstream}`,
    `Release: ${release}`,
    'Summary: made for a test',
    'License: none',
    'BuildArch: noarch',
    ...depends.map((item) => `Requires: ${item}`),
    ...provides.map((item) => `Provides: ${item}`),
    ...head,
    '%description',
    'made for a test',
    ...(program === undefined ? ['%files'] : installSection(name, program)),
    '',
  ].join('\n');
}

const installSection = (name: string, program: string): readonly string[] => [
  '%install',
  'mkdir -p %{buildroot}/usr/bin',
  `printf '#!/bin/sh\\n%s\\n' '${program}' >%{buildroot}/usr/bin/${name}`,
  '%files',
  `%attr(755,root,root) /usr/bin/${name}`,
];
