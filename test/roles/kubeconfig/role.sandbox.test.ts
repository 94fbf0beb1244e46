import { chmod, mkdir, readdir, readFile, stat, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { fakeHosts } from '../../../entries/testing.ts';
import { userKubeconfig } from '../../../kube/certificates/user-kubeconfig.ts';
import { kubeconfig } from '../../../roles/kubeconfig/index.ts';
import { inventory } from '../../support/kubernetes-hosts.ts';
import { noPriorChanges, runOn, shells } from '../../support/resource-harness.ts';
import { createFileTree, rebaseScript, stubCommands } from '../../support/stub-commands.ts';

const secretLine = 'client-key-data: c2VjcmV0IGtleQ==\n';

describe.each(shells)('%s', (shell) => {
  const setUp = async () => {
    const root = await createFileTree({ 'etc/kubernetes/admin.conf': secretLine, 'home/x': '' });
    const home = join(root, 'home');
    const path = [await stubCommands({ getent: `[ "$2" != missing ] && echo "$2:x:0:0::${home}:/bin/sh"` })];
    const resource = userKubeconfig('root');
    const isUpToDate = async () => {
      const { stdout } = await runOn(shell, rebaseScript(root, resource.probe.script), { path });
      return resource.diff(resource.probe.parse(stdout), { changed: () => false }).length === 0;
    };
    const scripts: string[] = [];
    const apply = async (target = resource) => {
      let code = -1;
      let output = '';
      const writer = {
        host: 'mn01',
        run: async (script: Parameters<typeof rebaseScript>[1]) => {
          scripts.push(script.text);
          const result = await runOn(shell, rebaseScript(root, script), { path });
          ({ code } = result);
          output = result.stdout.toString() + result.stderr.toString();
          return result;
        },
        upload: () => Promise.resolve(),
      };
      await target.apply(writer, { satisfied: false }, noPriorChanges);
      return { code, output, text: scripts.join('') };
    };
    return { root, home, isSo: isUpToDate, apply };
  };

  test('copies admin.conf with mode 0600, idempotently', async () => {
    const { home, isSo: isUpToDate, apply } = await setUp();
    expect(await isUpToDate()).toBe(false);
    expect(await apply()).toMatchObject({ code: 0, output: '' });
    expect(await isUpToDate()).toBe(true);
    expect(await readFile(join(home, '.kube/config'), 'utf8')).toBe(secretLine);
    expect((await stat(join(home, '.kube/config'))).mode & 0o777).toBe(0o600);
    expect((await stat(join(home, '.kube'))).mode & 0o777).toBe(0o700);
    await chmod(join(home, '.kube/config'), 0o644);
    expect(await isUpToDate()).toBe(false);
    await apply();
    expect(await readdir(join(home, '.kube'))).toEqual(['config']);
    expect(await isUpToDate()).toBe(true);
  });

  test('backs up an existing file, and replaces a symlink without following it', async () => {
    const { root, home, isSo: isUpToDate, apply } = await setUp();
    await mkdir(join(home, '.kube'));
    await writeFile(join(home, '.kube/config'), 'another cluster');
    await apply();
    const [config, backup] = await readdir(join(home, '.kube'));
    expect(config).toBe('config');
    expect(await readFile(join(home, '.kube', backup ?? ''), 'utf8')).toBe('another cluster');
    await writeFile(join(root, 'victim'), 'untouched');
    await runOn(
      'dash',
      rebaseScript(root, { ...userKubeconfig('root').probe.script, text: `rm ${home}/.kube/config` }),
    );
    await symlink(join(root, 'victim'), join(home, '.kube/config'));
    await apply();
    expect(await readFile(join(root, 'victim'), 'utf8')).toBe('untouched');
    expect(await isUpToDate()).toBe(true);
  });

  test('fails for a user that does not exist', async () => {
    const { apply } = await setUp();
    expect(await apply(userKubeconfig('missing'))).toMatchObject({
      code: 1,
      output: 'user missing does not exist on this host\n',
    });
  });
});

test('the role ensures one resource per user and sends no content from the controller', async () => {
  const cluster = fakeHosts({ hosts: inventory, answer: () => 'no' });
  await cluster.run(kubeconfig({ users: ['root', 'ops'] }), 'mn01');
  expect(cluster.said()).toEqual([
    'mn01: record kubeconfig-playbooks (add)',
    'mn01: command ~root/.kube/config',
    'mn01: command ~ops/.kube/config',
  ]);
  expect(cluster.appliedChanges.slice(1).flatMap((change) => change.ran.map((script) => script.stdin))).toEqual([
    '',
    '',
  ]);
  await expect(cluster.run(kubeconfig({}), 'wn01')).rejects.toThrow(/wn01 is not in .*group.* controlPlane/);
});
