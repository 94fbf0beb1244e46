// A host like a hardened cloud image, with its own time source and zone. The mirror has no cloud-init or needrestart.

import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { project } from '../../e2e/project.ts';
import { ssh } from '../../e2e/site.ts';
import { type ContainerName, network } from '../../lab/layout.ts';
import { sedFile } from '../../support/inject.ts';
import type { Cluster } from './cluster.ts';

const harden = String.raw`set -e
export DEBIAN_FRONTEND=noninteractive
apt-get -qq update && apt-get -qq install --no-install-recommends chrony </dev/null
${sedFile('/etc/chrony/chrony.conf', '/^pool /d')}
echo 'server ${network.mirror} iburst' >/etc/chrony/sources.d/company.sources
systemctl restart chrony
ln -sf /usr/share/zoneinfo/Asia/Shanghai /etc/localtime; echo Asia/Shanghai >/etc/timezone

${sedFile('/etc/login.defs', 's/^UMASK.*/UMASK 077/')}
echo 'Defaults umask=0077, use_pty' >/etc/sudoers.d/hardening; chmod 440 /etc/sudoers.d/hardening
printf '%s\n' 'umask 077' 'readonly TMOUT=900; export TMOUT' >/etc/profile.d/hardening.sh
echo 'Authorized use only' | tee /etc/issue.net >/etc/motd
echo 'Banner /etc/issue.net' >/etc/ssh/sshd_config.d/hardening.conf
echo 'net.ipv4.ip_forward = 0' | tee /etc/sysctl.d/60-hardening.conf >>/etc/sysctl.conf

# The container's /tmp is mounted before systemd reads /etc/fstab.
cat >/etc/systemd/system/noexec-tmp.service <<END
[Unit]
Before=ssh.service
[Service]
Type=oneshot
ExecStart=mount -o remount,noexec /tmp
ExecStart=mount -o bind,noexec /var/tmp /var/tmp
[Install]
WantedBy=multi-user.target
END
systemctl enable --now noexec-tmp
# A reload would return before sshd listens again.
systemctl restart ssh`;

const describeTime = `date +%z; cat /etc/chrony/chrony.conf; chronyc waitsync 60 0 0 1 >/dev/null; chronyc -c tracking | cut -d , -f 2`;

/** Expects that preflight refuses the host for its /etc/sysctl.conf, and follows the fix. The drop-in stays. */
function correctSysctlConf(cluster: Cluster, host: ContainerName): void {
  expect(cluster.attempt('site', '--check', '--tags', 'preflight').failures).toMatchObject([
    { host, error: { message: expect.stringContaining('/etc/sysctl.conf sets net.ipv4.ip_forward to 0') } },
  ]);
  ssh(host, sedFile('/etc/sysctl.conf', '/^net.ipv4.ip_forward = 0$/d'));
}

/** Hardens a new host of the project, builds the cluster, and expects that the host still has its time source and zone. */
export async function buildWithHardenedHost(cluster: Cluster, host: ContainerName): Promise<void> {
  ssh(host, harden);
  // Takes back the time source of the lab's overrides.
  const vars = { chrony: { servers: [], pools: [] } };
  mkdirSync(join(project, 'host_vars'), { recursive: true });
  writeFileSync(join(project, 'host_vars', `${host}.yaml`), JSON.stringify(vars));
  const before = ssh(host, describeTime);
  expect(before.split('\n')).toEqual(expect.arrayContaining(['+0800', network.mirror]));
  correctSysctlConf(cluster, host);
  await cluster.runWithKill('site');
  expect(ssh(host, describeTime), `the time settings of ${host}`).toBe(before);
}
