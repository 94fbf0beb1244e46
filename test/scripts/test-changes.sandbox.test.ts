import { execFileSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { defaultRevision, listChangedFiles } from '../../scripts/test-changes.ts';
import { tempDir } from '../support/resource-harness.ts';

async function createRepository(branch: string, script: string) {
  const cwd = await tempDir();
  const start = `commit() { git add -A && git -c user.name=test -c user.email=test@example.com commit -qm commit; }
git init -qb ${branch}; echo ignored >.gitignore; for name in same edited deleted renamed; do echo $name >$name; done; commit`;
  execFileSync('sh', ['-ec', `${start}\n${script}`], { cwd, env: { PATH: process.env['PATH'], HOME: cwd } });
  return cwd;
}

const changesOf = (cwd: string, revision = defaultRevision(cwd)) => listChangedFiles(cwd, revision).toSorted();

test('on a branch, lists its commits and all uncommitted work, but not later commits of main', async () => {
  const cwd = await createRepository(
    'main',
    `git branch work; touch later; commit; git checkout -q work; touch committed; commit
echo more >>edited; rm deleted; git mv renamed moved; mkdir new; touch 'new/ü x' ignored`,
  );
  expect(changesOf(cwd)).toEqual(['committed', 'deleted', 'edited', 'moved', 'new/ü x', 'renamed']);
  expect(changesOf(cwd, 'HEAD')).toEqual(['deleted', 'edited', 'moved', 'new/ü x', 'renamed']);
});

test.each(['main', 'trunk'])('with only the branch %s, lists the uncommitted work', async (branch) => {
  expect(changesOf(await createRepository(branch, 'touch committed; commit; echo more >>edited'))).toEqual(['edited']);
});

test.each(['nothing', 'edited', '--stat'])('refuses %s as a revision', async (revision) => {
  const cwd = await createRepository('main', '');
  expect(() => changesOf(cwd, revision)).toThrow(`with '${revision}': name a commit, branch or tag`);
});
