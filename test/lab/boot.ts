import { setTimeout as sleep } from 'node:timers/promises';
import { $ } from 'zx/core';
import { build } from './artefact.ts';
import { signingKey } from './artefacts.ts';
import { sshArguments } from './identity.ts';
import { type AnyHostName, arm, getHost, mirror, network, stateDir, users, vmNetwork } from './layout.ts';

/** Boot steps shared by containers and virtual machines. */

/** Installs keys, users and package sources in the file system at `root`, before the host's first boot. */
export async function prepareHost(name: AnyHostName, root: string): Promise<void> {
  const { passwordSudoer } = users;
  const env = {
    ...process.env,
    MIRROR_URL: mirror.url,
    ASKING_HOST: passwordSudoer.host,
    ASKING_USER: passwordSudoer.name,
    ASKING_PASSWORD: passwordSudoer.password,
  };
  const script = `${import.meta.dirname}/recipes/prepare-host.sh`;
  // Debian's installer maps the host name to 127.0.1.1, which the hostname role must correct.
  const mirrorAddress = name === arm.name ? vmNetwork.mirror : network.mirror;
  const etcHosts = `127.0.0.1\tlocalhost\n127.0.1.1\t${name}\n::1\tlocalhost ip6-localhost ip6-loopback\n${mirrorAddress}\t${mirror.name}\n`;
  await $({ quiet: true, env, input: etcHosts })`sh ${script} ${root} ${stateDir} ${name} ${await build(signingKey)}`;
}

/** Waits until the host has booted. @throws Error if sshd does not respond within `seconds` */
export async function waitForSsh(name: AnyHostName, seconds = 60): Promise<void> {
  const connectTimeout = Math.ceil(seconds / 20);
  const deadline = Date.now() + seconds * 1000;
  for (;;) {
    const ssh = await $({
      nothrow: true,
      quiet: true,
    })`ssh -o ConnectTimeout=${connectTimeout} ${sshArguments(name)} systemctl is-system-running --wait`;
    // A degraded system has still booted. Exit code 255 means that ssh itself failed.
    if (ssh.exitCode !== 255) return;
    if (Date.now() > deadline)
      throw new Error(`${name} is not reachable on port ${getHost(name).port}: ${ssh.stderr.trim()}`);
    await sleep(300);
  }
}
