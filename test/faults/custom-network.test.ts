/* evidence
needs: own hosts
keepsDefaultCluster: false
proves:
  Network plugin of your own, or none: cluster with stubs
*/

import { execFileSync, spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { root } from '../architecture/imports.ts';
import { lab, ssh } from '../e2e/site.ts';
import { inventory } from '../lab/hosts.ts';
import { calicoManifestUrl, hostNames, mirror } from '../lab/layout.ts';

// Builds a cluster from a separate project with the packed konverge, using a custom network plugin or none.

const folder = mkdtempSync(join(tmpdir(), 'konverge-own-'));
const inFolder = (program: string, ...args: readonly string[]) =>
  spawnSync(program, args, { cwd: folder, encoding: 'utf8', env: { ...process.env, NO_COLOR: '1' } });
const projectSite = (...args: readonly string[]) => inFolder('npx', 'tsx', 'playbooks/site.ts', ...args);

/** Returns the manifest of the Calico stub, the lab's only plugin, without the edits of the calico role. */
async function pluginFile(): Promise<string> {
  const response = await fetch(calicoManifestUrl);
  if (!response.ok) throw new Error(`${calicoManifestUrl}: ${response.status}`);
  return (await response.text()).replaceAll(/quay\.io\/calico/g, `${mirror.registry}/calico`);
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
  ssh(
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

const pluginArgs = ['-e', 'network.plugin=manifest', '-e', 'network.manifest.file=plugin.yaml'];

describe('with a custom network plugin', () => {
  it('the task list has no calico role', () => {
    expect(projectSite('--validate', ...pluginArgs)).toMatchObject({ status: 0 });
    const listed = projectSite('--list-tasks', ...pluginArgs).stdout;
    expect(listed).toContain('network-manifest');
    expect(listed).not.toMatch(/^\s*calico\b/m);
  });

  it('site builds the cluster, and a second run changes nothing', () => {
    const built = projectSite('--plain', ...pluginArgs);
    expect(built).toMatchObject({ status: 0 });
    expect(nodes()).toBe('5 Ready');
    expect(projectSite('--plain', ...pluginArgs).stdout).toContain('Nothing to do');
  });
});

describe('without a network plugin', () => {
  it('site builds the cluster with NotReady nodes and no Calico files', () => {
    lab('reset', ...hostNames);
    const built = projectSite('--plain', '-e', 'network.plugin=none');
    expect(built).toMatchObject({ status: 0 });
    expect(nodes()).toBe('5 NotReady');
    for (const host of hostNames) {
      expect(ssh(host, 'ls /etc/cni/net.d /etc/kubernetes/konverge 2>/dev/null | grep -i calico || echo none')).toBe(
        'none',
      );
    }
    expect(readFileSync(join(folder, 'hosts.ts'), 'utf8')).toBe(hostsFile);
  });
});
