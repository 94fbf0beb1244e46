import { execFileSync, spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { root } from '../architecture/imports.ts';
import { lab, on, site } from '../e2e/site.ts';
import { inventory } from '../lab/hosts.ts';
import { calicoManifestUrl, hostNames, mirror } from '../lab/layout.ts';

// A cluster from a folder of its own, where the packed konverge is installed, with a network plugin that konverge does not know.

const folder = mkdtempSync(join(tmpdir(), 'konverge-own-'));
const inFolder = (program: string, ...args: readonly string[]) =>
  spawnSync(program, args, { cwd: folder, encoding: 'utf8', env: { ...process.env, NO_COLOR: '1' } });
const ownSite = (...args: readonly string[]) => inFolder('npx', 'tsx', 'playbooks/site.ts', ...args);

/** The manifest of the Calico stub: the lab has no other plugin, and nothing of our role is in this one. */
async function pluginFile(): Promise<string> {
  const answer = await fetch(calicoManifestUrl);
  if (!answer.ok) throw new Error(`${calicoManifestUrl}: ${answer.status}`);
  return (await answer.text()).replaceAll(/quay\.io\/calico/g, `${mirror.registry}/calico`);
}

const hostsFile = `import { defineInventory, groupVars } from 'konverge';
import { checkCluster, clusterVars } from 'konverge/cluster';
export const inventory = defineInventory({
  vars: groupVars('group_vars', clusterVars, checkCluster),
  hosts: ${JSON.stringify(inventory.hosts)},
  groups: ${JSON.stringify(inventory.groups)},
});
`;

const nodes = (): string =>
  on(
    'mn01',
    "kubectl --kubeconfig /etc/kubernetes/admin.conf get nodes --no-headers | awk '{ print $2 }' | sort | uniq -c",
  );

beforeAll(async () => {
  const npm = (...args: readonly string[]) =>
    execFileSync('npm', ['--silent', ...args], { cwd: folder, encoding: 'utf8' });
  mkdirSync(join(folder, 'pack'));
  const packed = execFileSync('npm', ['pack', '--silent', '--pack-destination', join(folder, 'pack')], {
    cwd: root,
    encoding: 'utf8',
  });
  npm('install', '--prefer-offline', '--no-audit', '--no-fund', join(folder, 'pack', packed.trim()));
  npm('exec', '--', 'konverge', 'init', '.');
  writeFileSync(join(folder, 'hosts.ts'), hostsFile);
  cpSync(join(root, 'test/lab/group_vars/all.yaml'), join(folder, 'group_vars/all.yaml'));
  writeFileSync(join(folder, 'plugin.yaml'), await pluginFile());
  lab('reset', ...hostNames);
});

afterAll(() => rmSync(folder, { recursive: true }));

const own = ['-e', 'network.plugin=manifest', '-e', 'network.manifest.file=plugin.yaml'];

describe('with a plugin of one’s own', () => {
  it('is planned without Calico', () => {
    expect(ownSite('--validate', ...own)).toMatchObject({ status: 0 });
    const listed = ownSite('--list-tasks', ...own).stdout;
    expect(listed).toContain('network-manifest');
    expect(listed).not.toMatch(/^\s*calico\b/m);
  });

  it('is built, and then there is nothing to do', () => {
    const built = ownSite('--plain', ...own);
    expect(built).toMatchObject({ status: 0 });
    expect(nodes()).toBe('5 Ready');
    expect(ownSite('--plain', ...own).stdout).toContain('Nothing to do');
  });
});

describe('without any', () => {
  it('is built all the same; its Nodes wait for a network, and nothing of Calico is on a host', () => {
    lab('reset', ...hostNames);
    const built = ownSite('--plain', '-e', 'network.plugin=none');
    expect(built).toMatchObject({ status: 0 });
    expect(nodes()).toBe('5 NotReady');
    for (const host of hostNames) {
      expect(on(host, 'ls /etc/cni/net.d /etc/kubernetes/konverge 2>/dev/null | grep -i calico || echo none')).toBe(
        'none',
      );
    }
    expect(readFileSync(join(folder, 'hosts.ts'), 'utf8')).toBe(hostsFile);
  });
});

it('the lab is as it was', () => {
  lab('reset', ...hostNames);
  expect(site()).toMatchObject({ code: 0, failures: [] });
});
