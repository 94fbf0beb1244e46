import type { Program } from './program.ts';

/** What every program starts from. It has the user and group `app`, and no package source but the test's own. */
export const baseHost: Pick<Program, 'files' | 'setup'> = {
  files: { '/srv/group_vars/all.yaml': '{}\n', '/etc/default/useradd': 'HOME=/srv/home\nSHELL=/bin/sh\n' },
  setup: `
mkdir -p "$MEMORY" /run/lock /srv/home /srv/role/files /run/journal /etc/cron.d
rm -rf /var/lib/konverge /etc/apt/sources.list /etc/apt/sources.list.d/* /var/lib/apt/lists/*
rm -rf /root/.bashrc /root/.gitconfig
# konverge replaces PATH, so the stubs and other programs go into its first directory.
for folder in $PROGRAM_FOLDERS; do ln -sf "$folder"/* /usr/local/sbin; done
cp -R "$FIXTURES" /srv/fixtures
chmod 755 /srv/fixtures
groupadd -g 4200 app
useradd -u 4200 -g app -m app
git config --system user.name Test
git config --system user.email test@example.org
git config --system init.defaultBranch main
git config --system safe.directory '*'`,
};
