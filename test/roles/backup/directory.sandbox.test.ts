import { execFileSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { assert, describe, expect, test, vi } from 'vitest';
import { fakeHosts } from '../../../entries/testing.ts';
import { noPins } from '../../../lib/core/pins.ts';
import { currentRun, inNewRun } from '../../../lib/core/run.ts';
import { readEncrypted } from '../../../lib/internal.ts';
import { backup } from '../../../roles/backup/index.ts';
import { createTestIdentity } from '../../support/age-identities.ts';
import { comparisonOutput } from '../../support/etcd-comparison.ts';
import { answerBeforeChanges, inventory, kubeadmStateOutput, stateOutputs } from '../../support/kubernetes-hosts.ts';
import { tempDir } from '../../support/resource-harness.ts';

const content = 'the keys';

/** Creates a project whose inventory is in production/. */
async function createProject(files: Readonly<Record<string, string>> = {}) {
  const root = await tempDir();
  for (const [path, data] of Object.entries({ 'package.json': '{}', 'production/hosts.ts': '', ...files })) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), data);
  }
  const folder = join(root, 'production');
  const directory = join(folder, 'backups');

  async function backUp({ id = 'aaaaaaaa', ...vars }: { id?: string; recipients?: string[] } = {}) {
    const report = `cluster-id ${id}\nsnapshot {"revision":7}\nbytes ${content.length}\nsha256 ${hash('sha256', content)}`;
    const hosts = fakeHosts({
      hosts: inventory,
      answer: answerBeforeChanges({
        ...stateOutputs(kubeadmStateOutput.controlPlane),
        'etcd-comparison': comparisonOutput('agreed good good good'),
      }),
      reply: (_, script) => (script.startsWith('dd ') ? content : report),
    });
    const { notes } = await inNewRun(() => {
      currentRun().project = { folder, pins: noPins, varsSchema: undefined };
      currentRun().settings = { accepted: [], identity: { id: 'test', isDerived: false, folder: root } };
      return hosts.run(backup({ directory, cluster: 'lab', versions: {}, keep: 1, ...vars }), 'mn01');
    });
    return { notes: notes.slice(1), file: /^saved (\S+)/.exec(notes[0] ?? '')?.[1] ?? assert.fail('no backup') };
  }
  return { root, directory, backUp };
}

const inBackups = (names: readonly string[]) =>
  Object.fromEntries(names.map((name) => [`production/backups/${name}`, '']));

describe('pruning', () => {
  const own = ['lab-2020-01-01T000000Z-aaaaaaaa.tgz', 'lab-2020-01-02T000000Z-aaaaaaaa.tgz.age'];
  const others = [
    'lab-2020-01-01T000000Z-bbbbbbbb.tgz',
    'lab-2020-01-01T000000Z.tgz',
    'lab-2020-01-01T000000Z.tgz.age',
    'lab-2020-01-03T000000Z-aaaaaaaa.unverified.tgz',
    'lab-two-2020-01-01T000000Z-aaaaaaaa.tgz',
  ];

  test.each([
    ['aaaaaaaa-1111-4111-8111-111111111111', /Z-aaaaaaaa\.tgz$/, others],
    ['', /\d{6}Z\.tgz$/, [...own, ...others]],
  ])("with the UID '%s' deletes only what is known to be of this cluster", async (id, name, kept) => {
    const { directory, backUp } = await createProject(inBackups([...own, ...others]));
    const { file } = await backUp({ id });
    expect(file).toMatch(name);
    const left = readdirSync(directory).filter((each) => join(directory, each) !== file);
    expect(left.toSorted()).toEqual(['.gitignore', ...kept].toSorted());
  });
});

describe('git', () => {
  const listUntracked = (cwd: string): readonly string[] =>
    execFileSync('sh', ['-c', 'git init -q && git ls-files -o --exclude-standard production/backups'], { cwd })
      .toString()
      .split('\n')
      .filter(Boolean);

  test('sees no plain or incomplete backup in a project that becomes a repository later', async () => {
    const old = 'lab-2020-01-01T000000Z.tgz';
    const { root, backUp } = await createProject(inBackups([old, `${old}.part`, `${old}.age`]));
    await backUp();
    expect(listUntracked(root)).toEqual([`production/backups/${old}.age`]);
  });

  test("keeps the operator's rules, and adds each of its own once", async () => {
    const { directory, backUp } = await createProject({ 'production/backups/.gitignore': '/*.tgz\r\nnotes' });
    await backUp();
    await backUp();
    expect(readFileSync(join(directory, '.gitignore'), 'utf8')).toBe('/*.tgz\r\nnotes\n/*.tgz.part\n/*.tgz.age.part\n');
  });
});

describe('encryption', async () => {
  const [top, production, listed] = await Promise.all([
    createTestIdentity(),
    createTestIdentity(),
    createTestIdentity(),
  ]);
  const topList = { '.age-recipients': `# Ada\n${top.recipient}\n` };
  const bothLists = { ...topList, 'production/.age-recipients': production.recipient };

  async function decrypt(file: string, key: string): Promise<string> {
    vi.stubEnv('KONVERGE_AGE_IDENTITY', key);
    return text(await readEncrypted(file));
  }

  test.each([
    ["the project's list", topList, {}, top, listed],
    ["the inventory's own list", bothLists, {}, production, top],
    ['backup.recipients', bothLists, { recipients: [listed.recipient] }, listed, production],
  ])('uses only %s', async (_, files, vars, reader, other) => {
    const { file, notes } = await (await createProject(files)).backUp(vars);
    expect([file, notes]).toEqual([expect.stringMatching(/\.tgz\.age$/), []]);
    expect(await decrypt(file, reader.key)).toBe(content);
    await expect(decrypt(file, other.key)).rejects.toThrow('no identity matched');
  });

  test('skips an invalid line, without repeating its text', async () => {
    const project = await createProject({ '.age-recipients': `${listed.key}\n${top.recipient}\n` });
    const { file, notes } = await project.backUp();
    expect(notes).toEqual([`${project.root}/.age-recipients:1 is not an age public key, and was skipped`]);
    expect(await decrypt(file, top.key)).toBe(content);
  });

  test.each([
    ['without a list, which gets a note', {}, {}, [expect.stringContaining('is not encrypted')]],
    ['with recipients: []', topList, { recipients: [] }, []],
  ])('is left out %s', async (_, files, vars, expected) => {
    const { root, backUp } = await createProject(files);
    const before = readdirSync(root);
    const { file, notes } = await backUp(vars);
    expect([readFileSync(file, 'utf8'), statSync(file).mode & 0o777, notes]).toEqual([content, 0o600, expected]);
    expect(readdirSync(root)).toEqual(before);
  });
});
