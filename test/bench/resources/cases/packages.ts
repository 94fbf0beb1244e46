import { type Cases, each, folder, loop, readEach, whole } from '../case.ts';

/** Builds an empty package for each item. */
const buildPackages = (version: number): string => `mkdir -p build/DEBIAN deb
${loop(`printf '%s\\n' "Package: $name" 'Version: ${version}' 'Architecture: all' 'Maintainer: A <a@example.org>' 'Description: empty' >build/DEBIAN/control
dpkg-deb -Znone --build build deb >&2`)}`;
const index = '(cd deb; apt-ftparchive packages . >Packages; apt-ftparchive release . >../Release; mv ../Release .)';
const addSource = `${index}; echo deb [trusted=yes] file://${folder}/deb ./ >/etc/apt/sources.list; apt-get -qq update`;
const available = { size: 10, needs: ['apt'], setup: `${buildPackages(1)}; ${addSource}` } as const;
const installed = { ...available, size: 50, setup: `${available.setup}; dpkg -i deb/*.deb >&2` };
const names = '$(seq -f bench%g "$count")';

/** Signs a repository for each item, and prints the key. */
const signed = {
  size: 10,
  needs: ['apt'],
  setup: `${buildPackages(1)}; ${index}; export GNUPGHOME=$PWD/gpg; mkdir -m 700 gpg
gpg -q --batch --passphrase '' --quick-gen-key bench ed25519 sign never
gpg --output deb/InRelease --clear-sign deb/Release; gpg --armor --export; gpgconf --kill gpg-agent
${loop('cp -r deb $name')}`,
} as const;
const repositories = each((k, { name, path }, text) =>
  k.packageRepo(name, { deb: { uri: `file://${path}/`, suite: '/', key: { text } } }),
);

/** Builds an empty wheel for each item. */
const withWheels = {
  size: 20,
  needs: ['python'],
  setup: loop(`info=$name-1.dist-info; mkdir $info
printf '%s\\n' 'Metadata-Version: 2.1' "Name: $name" 'Version: 1' >$info/METADATA
printf '%s\\n' 'Wheel-Version: 1.0' 'Root-Is-Purelib: true' 'Tag: py3-none-any' >$info/WHEEL
printf '%s,,\\n' $info/METADATA $info/WHEEL $info/RECORD >$info/RECORD
python3 -m zipfile -c $name-1-py3-none-any.whl $info`),
} as const;
const venv = `${folder}/venv`;
const env = { PIP_NO_INDEX: '1', PIP_FIND_LINKS: folder };
const pip = whole((k, { items }) => k.pip(venv, { packages: items.map(({ name }) => name), env }));

export const packageCases: Cases = {
  pkg: { ...available, run: each((k, { name }) => k.pkg(name)), bare: `apt-get -qq install ${names}` },
  'pkg: one list': {
    ...available,
    size: 50,
    run: whole((k, { items }) => k.pkg(items.map(({ name }) => name))),
    bare: `apt-get -qq install ${names}`,
  },
  'pkg: marks': {
    ...installed,
    setup: `${installed.setup}; apt-mark auto ${names}`,
    run: each((k, { name }) => k.pkg(name)),
    bare: `apt-mark manual ${names}`,
  },
  pkgAbsent: {
    ...installed,
    size: 10,
    run: each((k, { name }) => k.pkgAbsent(name)),
    bare: `apt-get -qq remove ${names}`,
  },
  pkgFile: {
    ...available,
    run: each((k, { name }) => k.pkgFile(`${folder}/deb/${name}_1_all.deb`)),
    bare: 'apt-get -qq install ./deb/*.deb',
  },
  pkgUpgrade: {
    ...installed,
    setup: `${buildPackages(1)}; dpkg -i deb/*.deb; ${buildPackages(2)}; ${addSource}`,
    run: whole((k) => k.pkgUpgrade()),
    bare: 'apt-get -qq update; apt-get -qq dist-upgrade',
  },
  packageVersion: { ...installed, run: readEach((k, { name }) => k.packageVersion(name)), changes: 'never' },
  noConflictingPackages: {
    size: 50,
    run: each((k, { name }) => k.noConflictingPackages([name], 'it conflicts')),
    changes: 'never',
  },
  packageRepo: { ...signed, run: repositories },
  packageRepoAbsent: { ...signed, before: repositories, run: each((k, { name }) => k.packageRepoAbsent(name)) },
  pip: { ...withWheels, run: pip, bare: `python3 -m venv venv; venv/bin/pip -q install --no-index -f . ${names}` },
  pipAbsent: {
    ...withWheels,
    before: pip,
    run: whole((k, { items }) => k.pipAbsent(venv, { packages: items.map(({ name }) => name) })),
  },
};
