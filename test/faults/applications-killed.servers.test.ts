/* evidence
needs: no lab
covers: [lib/resources/compose, lib/resources/files/keys, lib/resources/firewall, lib/resources/python]
proves:
  Keys in files, firewall rules, pip and Compose, killed at each step: hosts without a cluster
*/

import { expect, test, vi } from 'vitest';
import { compose, composeAbsent, firewallRule, pip, pipAbsent, yamlKeys } from '../../lib/index.ts';
import { sh } from '../../lib/script/sh.ts';
import { composeFile, dir, listRunning, service } from '../lib/resources/compose/project.ts';
import { firewalldMachine, ufwMachine } from '../lib/resources/firewall/hosts.ts';
import { killAtEachStep } from '../lib/resources/interrupt.ts';
import { machine } from '../lib/resources/machine.ts';
import { podmanMachine } from '../lib/resources/podman.ts';
import { listInstalled, machineWithWheels, wheelEnv } from '../lib/resources/python/wheels.ts';

vi.setConfig({ testTimeout: 1_200_000 });

const inUsrBin = (...names: string[]) => names.map((name) => `/usr/bin/${name}`);

test('keys in a file', async () => {
  const host = await machine();
  const kills = await killAtEachStep(host, yamlKeys('/srv/app/a.yaml', { values: { a: 2 } }), {
    programs: inUsrBin('cp', 'cat', 'sync', 'sha256sum', 'mv'),
    reset: () => host.put('/srv/app/a.yaml', 'a: 1 # why\n'),
    verify: async () => expect(await host.sh(sh`cat /srv/app/a.yaml`)).toBe('a: 2 # why'),
  });
  expect(kills).toBeGreaterThan(4);
});

test('a rule of ufw, also between its files and the kernel', async () => {
  const host = await ufwMachine();
  await host.sh(sh`mount --bind /dev/null /usr/bin/firewall-cmd`);
  // ufw starts iptables by its full path, so this wrapper replaces the link that the path resolves through.
  for (const name of ['iptables', 'ip6tables']) {
    const stub = `#!/bin/sh\ncase $* in *'-A ufw'*8000*) /usr/bin/env true ;; esac\nexec /usr/sbin/${name}-nft "$@"\n`;
    await host.put(`/etc/alternatives/${name}`, stub, 0o755);
  }
  const count = sh`{ iptables -S; ip6tables -S; cat /etc/ufw/user*.rules; } | grep -c -e '--dport 8000 -j ACCEPT'`;
  const kills = await killAtEachStep(host, firewallRule('8000/tcp'), {
    programs: ['/usr/sbin/ufw', ...inUsrBin('rm', 'true')],
    reset: () => host.sh(sh`ufw delete allow 8000/tcp`),
    verify: async () => expect(await host.sh(count)).toBe('4'),
  });
  expect(kills).toBe(4);
});

test('a rule of firewalld', async () => {
  const host = await firewalldMachine();
  const kills = await killAtEachStep(host, firewallRule('8000/tcp'), {
    programs: inUsrBin('firewall-cmd'),
    reset: () => host.sh(sh`firewall-cmd --remove-port=8000/tcp; firewall-cmd --permanent --remove-port=8000/tcp`),
    verify: () => host.sh(sh`nft list ruleset | grep 'dport 8000'; grep 8000 /etc/firewalld/zones/public.xml`),
  });
  expect(kills).toBe(2);
});

/** Makes a step of each rename and each write of a package's file by pip. The interpreter runs it at its start. */
const countWrites = `import os, sys; sys.addaudithook(lambda event, args: os.environ.get("KILL_AT") and \
(event == "os.rename" or event == "open" and "w" in str(args[1])) and "site-packages" in str(args[0]) and \
not any(part in str(args[0]) for part in ("pyc", "WHEEL", "REQUESTED")) and os.system("/usr/bin/env true"))\n`;

test.each([
  [
    'an upgrade',
    pip('/srv/venv', { packages: ['shop_core==2.0'], env: wheelEnv }),
    'shop_core shop_core-2.0.dist-info',
  ],
  ['a removal', pipAbsent('/srv/venv', { packages: ['shop_core'] }), ''],
])('pip, within %s', async (_, resource, installed) => {
  const host = await machineWithWheels();
  await host.ensure(pip('/srv/venv', { packages: ['shop_core==1.0'], env: wheelEnv }));
  await host.sh(
    sh`cd /srv/venv/lib/python3*/site-packages; printf %s ${countWrites} >kill.pth; cp -a /srv/venv /srv/saved`,
  );
  const kills = await killAtEachStep(host, resource, {
    programs: inUsrBin('true', 'rm'),
    reset: () => host.sh(sh`rm -r /srv/venv; cp -al /srv/saved /srv/venv`),
    verify: async () => {
      expect(await host.sh(listInstalled('/srv/venv'))).toBe(installed);
      if (installed !== '')
        await host.sh(
          sh`cd /srv/venv/lib/*/site-packages; grep 2.0 shop_core/__init__.py; grep INSTALLER shop*/RECORD`,
        );
    },
  });
  expect(kills).toBeGreaterThan(2);
});

test.each([
  ['the links', sh`rm -r bin/* lib/*/site-packages/*`],
  [
    'pip',
    sh`rm -r bin/pip* bin/activate* lib/*/site-packages/pip/_vendor; : >"$(echo lib/*/site-packages/pip-*/RECORD)"`,
  ],
])('pip completes an environment that was left without %s', async (_, damage) => {
  const host = await machineWithWheels();
  await host.sh(sh`python3 -m venv /srv/venv; cd /srv/venv; mkdir .konverge-pending; ${damage}`);
  expect(await host.ensure(pip('/srv/venv', { packages: ['tool'], env: wheelEnv }))).toEqual([
    'finish an interrupted change',
  ]);
  expect(await host.sh(sh`. /srv/venv/bin/activate; pip freeze`)).toBe('tool==1.0');
});

test('a Compose project with podman-compose, and its removal', async () => {
  const host = await podmanMachine();
  const shop = compose('shop', { dir, engine: 'podman' });
  const write = (color) =>
    host.put(`${dir}/compose.yaml`, composeFile(service('web', `environment: [COLOR=${color}]`)));
  let color = 'a';
  await write(color);
  await host.ensure(shop);
  const kills = await killAtEachStep(host, shop, {
    programs: inUsrBin('podman', 'mkdir'),
    reset: () => write((color += 'a')),
    verify: async () => expect(await host.sh(listRunning)).toBe(`web=${color}`),
  });
  expect(kills).toBeGreaterThan(6);
  const removals = await killAtEachStep(host, composeAbsent('shop', { engine: 'podman' }), {
    programs: inUsrBin('podman'),
    reset: () => host.ensure(shop),
    verify: async () => expect(await host.sh(sh`podman ps --all --quiet`)).toBe(''),
  });
  expect(removals).toBe(5);
});
