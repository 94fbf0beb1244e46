import { spawnSync } from 'node:child_process';
import { readFileSync, rmSync } from 'node:fs';
import { expect, it } from 'vitest';
import { kubectl, nodes } from '../e2e/leaving.ts';
import { changed, lab, on, playbook, site } from '../e2e/site.ts';
import { statusNow } from '../e2e/status.ts';
import { sshArguments } from '../lab/identity.ts';
import { groups, hostNames } from '../lab/layout.ts';

/** Every machine of the cluster is gone. A backup makes new ones into that cluster, as docs/backup.md says. */

const well = { code: 0, failures: [] };

it('new machines begin with the CA of the backup, and have its objects afterwards', () => {
  kubectl('create configmap before --from-literal=x=y');
  expect(playbook('playbooks/backup.ts')).toMatchObject(well);
  const { file = '' } = statusNow().status.backup ?? {};
  const ca = on('mn02', 'cat /etc/kubernetes/pki/ca.crt');
  lab('reset', ...hostNames);

  const unpack = 'mkdir -p /etc/kubernetes && tar -xz -C /etc/kubernetes pki';
  expect(spawnSync('ssh', [...sshArguments('mn01'), unpack], { input: readFileSync(file) }).status).toBe(0);
  expect(site()).toMatchObject(well);
  expect(on('mn03', 'cat /etc/kubernetes/pki/ca.crt')).toBe(ca);
  const restored = playbook('playbooks/restore.ts', '--from', file, '--yes', 'lab');
  rmSync(file);
  expect(restored).toMatchObject(well);
  expect(kubectl('get configmap before -o name')).toBe('configmap/before');
  expect(nodes()).toEqual(hostNames);
});

it('the lab is as it was', () => {
  kubectl('delete configmap before');
  for (const name of groups.controlPlane) on(name, 'rm -rf /var/lib/etcd/member.before-*');
  expect(changed(site())).toEqual([]);
});
