// Checkouts of a local repository.

import * as k from 'konverge';
import { ensures, type Program, type Programs } from '../program.ts';

const repository = `git init -q /srv/origin; cd /srv/origin
echo 1 >version; echo same >readme; git add .; git commit -qm first; git tag v1
git clone -q /srv/origin /srv/app
echo 2 >version; git commit -qam second
cd /srv/app`;

/** `setup` runs in /srv/app, a clone that is one commit behind. */
const checkout = (setup: string, options: Omit<Parameters<typeof k.git>[1], 'repo'> = {}): Program => ({
  setup: `${repository}\n${setup}`,
  role: ensures(() => k.git('/srv/app', { repo: 'file:///srv/origin', ...options })),
  inspect: 'cd /srv/app; git log --format=%s; git status --short --branch; git remote get-url origin',
});

export const git: Programs = {
  'git: a shallow clone of a tag for a user': checkout('cd /; rm -r /srv/app', { ref: 'v1', depth: 1, user: 'app' }),
  'git: updates a clone with untracked files and a stash': checkout('echo x >readme; git stash -q; echo x >untracked'),
  'git: a local commit': { ...checkout('echo local >readme; git commit -qam local'), brokenIn: '2bd74bb0' },
  'git: a commit that the repository has rewritten': checkout(
    'git pull -q; git checkout -q --detach; cd /srv/origin; echo 3 >version; git commit -qam third --amend',
  ),
  'git: a modified file': { ...checkout('echo edited >version'), failsWith: 'local changes' },
  'git: force discards a modified file': checkout('echo edited >readme', { force: true }),
};
