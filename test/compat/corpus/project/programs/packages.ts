// Packages, with the real apt and dnf. Their only repository has `sample` 1.0 and 2.0, and `sample-plugin`.

import { readFileSync } from 'node:fs';
import * as k from 'konverge';
import { ensures, type Programs } from '../program.ts';

const deb = (name: string): string => `/srv/fixtures/deb/${name}-1_all.deb`;
const repository = () =>
  k.packageRepo('sample', {
    deb: { uri: 'file:///srv/fixtures/deb/', suite: '/', key: { text: readFileSync('/srv/fixtures/key.asc', 'utf8') } },
  });

const apt = {
  files: { '/etc/apt/sources.list': 'deb [trusted=yes] file:/srv/fixtures/deb ./\n' },
  inspect: "dpkg-query -W -f '${Package} ${Version} ${Status}\\n' | grep ^sample || true",
};
/** Installs 1.0 and its plugin, with an edited configuration file. */
const installed = `dpkg -i ${deb('sample_1.0')} ${deb('sample-plugin_1.0')}; echo edited >/etc/sample.conf`;

export const packages: Programs = {
  'packageRepo and pkg: a held version from a signed repository': {
    inspect: apt.inspect,
    async role({ ensure, read }) {
      await ensure(repository(), k.pkg('sample', { version: '1.0', hold: true }));
      await ensure(k.file('/srv/version', { content: `${await read(k.packageVersion('sample'))}\n` }));
    },
  },
  'pkgUpgrade: keeps an edited configuration file': { ...apt, setup: installed, role: ensures(() => k.pkgUpgrade()) },
  'pkgFile: over a leftover configuration file': {
    inspect: apt.inspect,
    files: { '/etc/sample.conf': 'leftover' },
    role: ensures(() => k.pkgFile(deb('sample_2.0'))),
  },
  'pkgAbsent: purges, and removes a dependent': {
    ...apt,
    setup: installed,
    role: ensures(() => k.pkgAbsent(['sample', 'missing'], { purge: true })),
  },
  'noConflictingPackages: an installed package': {
    role: ensures(() => k.noConflictingPackages(['missing', 'coreutils'], 'it conflicts')),
    failsWith: 'it conflicts',
  },
  'packageRepoAbsent: a repository that konverge wrote': {
    since: '2bd74bb0',
    previous: { role: ensures(repository) },
    role: ensures(() => k.packageRepoAbsent('sample')),
  },
  'pkg: a held version with dnf': {
    files: {
      // konverge uses dnf on a host without Debian packages.
      '/var/lib/dpkg/status': '',
      '/etc/dnf/dnf.conf': '[main]\n# mine\nexcludepkgs = other*\ngpgcheck=0',
      '/etc/yum.repos.d/sample.repo': '[sample]\nname=sample\nbaseurl=file:///srv/fixtures/rpm\n',
    },
    role: ensures(() => k.pkg('sample', { version: '1.0', hold: true })),
    inspect: 'rpm -q sample',
  },
};
