import { chmod, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { findResource, type Plan, plannedContent, planRole, resourceTitles } from '../../../entries/testing.ts';
import type { AnyResource, Step } from '../../../lib/index.ts';
import { sh } from '../../../lib/script/sh.ts';
import { packageRepos } from '../../../roles/package-repos/index.ts';
import { serve } from '../../support/file-server.ts';
import { freePort } from '../../support/haproxy.ts';
import { debRepository, rpmRepository } from '../../support/package-fixtures.ts';
import { noPriorChanges, runOn, tempDir } from '../../support/resource-harness.ts';
import { applyRole, runRole, writeFiles } from '../../support/role-machine.ts';
import { sandbox } from '../../support/sandbox.ts';
import { sandboxHost } from '../../support/sandbox-host.ts';

const rocky = 'https://mirrors.aliyun.com/rockylinux';
const debian = 'https://mirrors.aliyun.com/debian';
const ubuntu = { os: { family: 'debian', id: 'ubuntu', version: '22.04', major: 22, codename: 'jammy' } } as const;
const alma = { os: { family: 'rhel', id: 'almalinux', version: '9.3', major: 9, codename: undefined } } as const;

/** Returns the new content of a managed repository file, given the previous content. */
function textAfter(plan: Plan, path: string, before = ''): string {
  const state = { before, conflicts: '', file: { type: 'absent' } };
  return findResource(plan, `file ${path}`).diff(state, noPriorChanges)[0]?.text?.after ?? '';
}

describe('node packages', () => {
  test.each([
    ['debian', 'conntrack'],
    ['rhel', 'conntrack-tools'],
  ] as const)('are installed on %s without changing the repositories', async (family, name) => {
    const plan = await planRole(packageRepos({ extra: ['jq'] }), { family });
    expect(resourceTitles(plan)).toHaveLength(1);
    expect(resourceTitles(plan)[0]).toMatch(new RegExp(`^pkg .*\\b${name}\\b.*\\bjq$`));
    expect(resourceTitles(plan)[0]).not.toContain('ipvsadm');
  });
});

describe('a mirror', () => {
  test('replaces both Rocky repository files and drops the mirrorlist', async () => {
    const plan = await planRole(packageRepos({ rocky, debian }), { family: 'rhel' });
    expect(resourceTitles(plan).slice(0, 2)).toEqual([
      'file /etc/yum.repos.d/rocky.repo',
      'file /etc/yum.repos.d/rocky-extras.repo',
    ]);
    const text =
      textAfter(plan, '/etc/yum.repos.d/rocky.repo') + plannedContent(plan, '/etc/yum.repos.d/rocky-extras.repo');
    expect(text.match(/^\[.*\]$/gm)).toEqual(['[baseos]', '[appstream]', '[crb]', '[extras]']);
    expect(text.match(/^enabled=.$/gm)).toEqual(['enabled=1', 'enabled=1', 'enabled=0', 'enabled=1']);
    expect(text.match(/^gpgcheck=1$/gm)).toHaveLength(4);
    expect(text).toContain(`baseurl=${rocky}/$releasever/BaseOS/$basearch/os/\n`);
    expect(text).toContain('gpgkey=file:///etc/pki/rpm-gpg/RPM-GPG-KEY-Rocky-9\n');
    expect(text).not.toContain('mirrorlist');
  });

  test('writes debian.sources and backs up sources.list', async () => {
    const plan = await planRole(packageRepos({ rocky, debian }));
    const text = textAfter(plan, '/etc/apt/sources.list.d/debian.sources');
    expect(text.match(/^Components: .*$/gm)).toEqual(['Components: main', 'Components: main']);
    expect(text).toContain(`URIs: ${debian}\nSuites: bookworm bookworm-updates\n`);
    expect(text).toContain(`URIs: ${debian}-security\nSuites: bookworm-security\n`);
    const box = await sandbox();
    await box.put('/etc/apt/sources.list', 'deb http://old.example.org/debian bookworm main\n');
    await writeFiles(plan, box);
    const result = await runOn('dash', sh`cat /etc/apt/sources.list.*~; apt-get --print-uris update`, box.environment);
    const output = result.stdout.toString();
    expect(output).toMatch(/^deb http:\/\/old.example.org\/debian bookworm main\n/);
    expect(output).toContain(`'${debian}/dists/bookworm-updates/InRelease'`);
    expect(output).toContain(`'${debian}-security/dists/bookworm-security/InRelease'`);
    expect(output).not.toContain("'http://old.example.org");
  });

  test('keeps CRB enabled on Rocky', async () => {
    const path = '/etc/yum.repos.d/rocky.repo';
    const plan = await planRole(packageRepos({ rocky }), { family: 'rhel' });
    const before = (crb: string) => `[baseos]\nenabled=1\n\n[crb]\nname=CRB\n${crb}\n[crb-debug]\nenabled=0\n`;
    expect(textAfter(plan, path, before('enabled=1'))).not.toContain('enabled=0');
    expect(textAfter(plan, path, before('enabled = 0'))).toContain('enabled=0');
  });

  test('keeps non-free-firmware on Debian, idempotently', async () => {
    const plan = await planRole(packageRepos({ debian }));
    const box = await sandbox();
    await box.put(
      '/etc/apt/sources.list',
      '# deb x y contrib\ndeb http://o.example/debian bookworm main non-free-firmware\n',
    );
    expect(await writeFiles(plan, box)).not.toEqual([]);
    expect(await box.get('/etc/apt/sources.list')).toMatch(/^# Managed/);
    expect((await box.get('/etc/apt/sources.list.d/debian.sources'))?.match(/^Components: .*$/gm)).toEqual([
      'Components: main non-free-firmware',
      'Components: main non-free-firmware',
    ]);
    expect(await writeFiles(plan, box)).toEqual([]);
  });

  test.each([
    ['debian', ubuntu, 'mirror is for Debian, so the repositories of this ubuntu host'],
    ['rhel', alma, 'mirror is for Rocky Linux, so the repositories of this almalinux host'],
  ] as const)('is not applied to another distribution of the %s family', async (family, facts, note) => {
    const plan = await planRole(packageRepos({ rocky, debian }), { family, facts });
    expect(resourceTitles(plan)).toHaveLength(1);
    expect(plan.notes).toEqual([expect.stringContaining(note)]);
  });
});

const onlyFiles = (role: Step): Step => ({
  ...role,
  prepare(...args) {
    const prepared = role.prepare(...args);
    const run: typeof prepared.run = (context) => {
      const ensure = (...all: AnyResource[]) =>
        context.ensure(...all.filter(({ kind }) => ['file', 'takeover'].includes(kind)));
      return prepared.run(Object.assign({ ...context }, { ensure }));
    };
    return { ...prepared, run };
  },
});

test('a private file that keeps a repository stays private, and its text is not shown', async () => {
  const { box, hosts, run, shell } = await sandboxHost({ folders: ['/etc/apt/sources.list.d'] });
  const vendor = 'deb http://vendor.example/c4n4ry/debian stable tools\n';
  await box.put('/etc/apt/sources.list', `deb http://old.example/c4n4ry bookworm main\n${vendor}`, 0o600);
  const role = onlyFiles(packageRepos({ debian }));
  await run(role);
  expect(await box.get('/etc/apt/sources.list')).toContain(vendor);
  expect(await shell(sh`stat -c %a /etc/apt/sources.list /etc/apt/sources.list.2*~`)).toBe('600\n600\n');
  expect(hosts.notes).toContainEqual(expect.stringContaining('/etc/apt/sources.list keeps vendor.example'));
  expect(JSON.stringify([hosts.notes, hosts.appliedChanges.map(({ changes }) => changes)])).not.toContain('c4n4ry');
  expect(await run(role)).toEqual([]);
});

test.each([
  ['debian', '/etc/apt/sources.list', (url: string) => `deb [trusted=yes] ${url}/deb ./\n`],
  [
    'debian',
    '/etc/apt/sources.list.d/debian.sources',
    (url: string) => `Types: deb\nURIs: ${url}/deb\nSuites: ./\nTrusted: yes\n`,
  ],
  [
    'rhel',
    '/etc/yum.repos.d/rocky.repo',
    (url: string) => `[v${url.length}]\nbaseurl=${url}/rpm\nskip_if_unavailable=0\n`,
  ],
] as const)(
  'with a frozen mirror, %s %s loses the repositories that cannot be read at first',
  async (family, path, entry) => {
    const box = await sandbox({ folders: ['/etc/apt/sources.list.d', '/etc/yum.repos.d'] });
    await box.put('/etc/apt/sources.list', '');
    const folder = await tempDir();
    await chmod(folder, 0o755);
    await (family === 'rhel' ? rpmRepository : debRepository)(folder, [{ name: 'sample', version: '1.0-1' }]);
    const { url } = await serve({});
    const [readable, unreadable] = [
      entry(`file://${folder}`),
      entry(url).replace('[trusted=yes] ', '').replace('Trusted: yes\n', ''),
    ];
    await box.put(path, `${readable}\n${unreadable}`);
    const run = () => runRole(box, onlyFiles(packageRepos({ debian, rocky, frozen: true })), false, undefined, family);

    expect((await run()).notes).toContainEqual(expect.stringContaining('the host cannot read'));
    expect(await box.get(path)).toContain(readable);
    expect(await box.get(path)).not.toContain(url);

    await rm(join(folder, family === 'rhel' ? 'rpm' : 'deb'), { recursive: true });
    expect(await run()).toEqual({ changed: [], notes: [] });
  },
);

test.each(['debian', 'rhel'] as const)(
  'with a frozen mirror, %s keeps each repository that answers, and loses one that does not',
  { timeout: 120_000 },
  async (family) => {
    const box = await sandbox({ folders: ['/etc/apt/sources.list.d', '/etc/yum.repos.d'] });
    const index = family === 'rhel' ? 'repodata/repomd.xml' : 'dists/stable/InRelease';
    const { url } = await serve({
      [`/unverified/${index}`]: { body: Buffer.from('-----BEGIN PGP SIGNED MESSAGE-----\n') },
      [`/password/${index}`]: { login: 'a:b' },
      [`/overloaded/${index}`]: { status: 503 },
    });
    const closed = `http://127.0.0.1:${await freePort()}`;
    const urls = [`${url}/unverified`, `${url}/password`, `${url}/overloaded`, closed];
    const entry = (uri: string, i: number) =>
      family === 'rhel'
        ? `[v${i}]\nbaseurl=${uri}\nskip_if_unavailable=0\n`
        : `deb [signed-by=/etc/apt/keyrings/later.asc] ${uri} stable tools\n`;
    const path = family === 'rhel' ? '/etc/yum.repos.d/rocky.repo' : '/etc/apt/sources.list';
    await box.put('/etc/apt/apt.conf.d/99-test', 'Acquire::Retries "0";\n');
    await box.put(path, urls.map(entry).join(''));

    await runRole(box, onlyFiles(packageRepos({ debian, rocky, frozen: true })), false, undefined, family);
    const text = (await box.get(path)) ?? '';
    expect(urls.filter((uri) => text.includes(uri))).toEqual(urls.slice(0, -1));
  },
);

test("apt still reads a vendor's repository from sources.list, and a second run changes nothing", async () => {
  const box = await sandbox({ folders: ['/etc/apt/sources.list.d'] });
  await box.put(
    '/etc/apt/sources.list',
    'deb http://old.example/debian bookworm main\ndeb [arch=amd64] http://vendor.example/debian bookworm main\n',
  );
  const withoutPackages = onlyFiles(packageRepos({ debian }));
  expect(await applyRole(box, withoutPackages)).toHaveLength(2);
  const output = (await runOn('dash', sh`apt-get --print-uris update`, box.environment)).stdout.toString();
  expect(output).toContain("'http://vendor.example/debian/dists/bookworm/InRelease'");
  expect(output).not.toContain('old.example');
  expect(await applyRole(box, withoutPackages)).toEqual([]);
});

test('a Rocky file that selects packages needs takeOver, but one with other URLs does not', async () => {
  const path = '/etc/yum.repos.d/rocky-extras.repo';
  const box = await sandbox({ folders: ['/etc/yum.repos.d'] });
  const run = async (content: string, takeOver = false) => {
    await box.put(path, `[extras]\nbaseurl=https://old.example.org/\n${content}`);
    return (await runRole(box, onlyFiles(packageRepos({ rocky, takeOver })), false, undefined, 'rhel')).changed;
  };
  await expect(run('exclude=kernel*\n')).rejects.toThrow(`did not write: ${path}`);
  await expect(run('[plus]\nenabled=1\n')).rejects.toThrow(`did not write: ${path}`);
  expect(await run('exclude=kernel*\n', true)).toContain(`file ${path}`);
  expect(await run('enabled=0\n[plus]\nenabled=0\n')).toContain(`file ${path}`);
});
