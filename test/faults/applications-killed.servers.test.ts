/* evidence
needs: no lab
covers: [lib/resources/compose, lib/resources/files/keys, lib/resources/firewall, lib/resources/python]
proves:
  Keys in files, firewall rules, pip and Compose, killed at each step: hosts without a cluster
*/

import { expect, test, vi } from 'vitest';
import {
  compose,
  composeAbsent,
  firewallRule,
  firewallRuleAbsent,
  jsonKeys,
  pip,
  pipAbsent,
  tomlKeys,
  yamlKeys,
} from '../../lib/index.ts';
import { sh } from '../../lib/script/sh.ts';
import { composeFile, dir, listRunning, service } from '../lib/resources/compose/project.ts';
import { countRequests, dockerClient, dockerEnv, dockerMachine } from '../lib/resources/docker.ts';
import { firewalldMachine, ufwMachine } from '../lib/resources/firewall/hosts.ts';
import { killAtEachStep } from '../lib/resources/interrupt.ts';
import { machine } from '../lib/resources/machine.ts';
import { podmanMachine } from '../lib/resources/podman.ts';
import { listInstalled, machineWithWheels, wheelEnv } from '../lib/resources/python/wheels.ts';

vi.setConfig({ testTimeout: 1_200_000 });

const inUsrBin = (...names: string[]) => names.map((name) => `/usr/bin/${name}`);

const values = { a: 2, old: null };

test.each([
  ['YAML', yamlKeys, 'a: 1 # why\nold: 1\n', 'a: 2 # why'],
  ['JSON', jsonKeys, '{\n  "old": 1,\n  "a": 1 // why\n}\n', '{\n  "a": 2 // why\n}'],
  ['TOML', tomlKeys, 'a = 1 # why\nold = 1\n', 'a = 2 # why'],
])('keys that are set and removed in a %s file', async (_, keys, before, after) => {
  const host = await machine();
  const kills = await killAtEachStep(host, keys('/srv/app/settings', { values }), {
    programs: inUsrBin('cp', 'cat', 'sync', 'sha256sum', 'mv'),
    reset: () => host.put('/srv/app/settings', before),
    verify: async () => expect(await host.sh(sh`ls -A /srv/app; cat /srv/app/settings`)).toBe(`settings\n${after}`),
  });
  expect(kills).toBeGreaterThan(4);
});

test.each([
  ['a rule', firewallRule('8000/tcp'), sh`ufw delete allow 8000/tcp`, { copies: 4, steps: 4 }],
  ['the removal of a rule', firewallRuleAbsent('8000/tcp'), sh`ufw allow 8000/tcp`, { copies: 0, steps: 6 }],
])('%s of ufw, also between its files and the kernel', async (_, resource, reset, { copies, steps }) => {
  const host = await ufwMachine();
  await host.sh(sh`mount --bind /dev/null /usr/bin/firewall-cmd`);
  // ufw starts iptables by its full path, so these wrappers replace the links that the paths resolve through.
  for (const family of ['iptables', 'ip6tables']) {
    const count = `case $* in *'-'[AD]' ufw'*8000* | -n) /usr/bin/env true ;; esac`;
    for (const suffix of ['', '-restore']) {
      const stub = `#!/bin/sh\n${count}\nexec /usr/sbin/${family}-nft${suffix} "$@"\n`;
      await host.put(`/etc/alternatives/${family}${suffix}`, stub, 0o755);
    }
  }
  const list = sh`iptables -S; ip6tables -S; cat /etc/ufw/user*.rules`;
  const kills = await killAtEachStep(host, resource, {
    programs: ['/usr/sbin/ufw', ...inUsrBin('rm', 'true')],
    reset: () => host.sh(reset),
    verify: async () => {
      const rules = await host.sh(list);
      const countRules = (port: number) => rules.split(`--dport ${port} -j ACCEPT`).length - 1;
      expect([countRules(8000), countRules(22)]).toEqual([copies, 4]);
    },
  });
  expect(kills).toBe(steps);
});

const inBothConfigurations = (option: string) => sh`firewall-cmd ${option}; firewall-cmd --permanent ${option}`;

test('a rule of firewalld', async () => {
  const host = await firewalldMachine();
  const kills = await killAtEachStep(host, firewallRule('8000/tcp'), {
    programs: inUsrBin('firewall-cmd'),
    reset: () => host.sh(inBothConfigurations('--remove-port=8000/tcp')),
    verify: () => host.sh(sh`nft list ruleset | grep 'dport 8000'; grep 8000 /etc/firewalld/zones/public.xml`),
  });
  expect(kills).toBe(2);
});

test('the removal of a port and a rich rule of firewalld', async () => {
  const host = await firewalldMachine();
  const kills = await killAtEachStep(host, firewallRuleAbsent('8000/tcp'), {
    programs: inUsrBin('firewall-cmd'),
    reset: () =>
      host.sh(sh`${inBothConfigurations('--add-port=8000/tcp')}
${inBothConfigurations('--add-rich-rule=rule port port="8000" protocol="tcp" drop')}`),
    verify: async () => {
      const rules = await host.sh(sh`nft list ruleset; cat /etc/firewalld/zones/public.xml`);
      expect(rules).toContain('dport 22');
      expect(rules).not.toContain('8000');
    },
  });
  expect(kills).toBe(4);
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
  const write = (color: string) =>
    host.put(`${dir}/compose.yaml`, composeFile(service('web', `environment: [COLOR=${color}]`)));
  let color = 'a';
  await write(color);
  await host.ensure(shop);
  const kills = await killAtEachStep(host, shop, {
    programs: inUsrBin('podman', 'mkdir'),
    reset: () => write((color += 'a')),
    verify: async () => expect(await host.sh(listRunning('podman'))).toBe(`web=${color}`),
  });
  expect(kills).toBeGreaterThan(6);
  const removals = await killAtEachStep(host, composeAbsent('shop', { engine: 'podman' }), {
    programs: inUsrBin('podman'),
    reset: () => host.ensure(shop),
    verify: async () => expect(await host.sh(sh`podman ps --all --quiet`)).toBe(''),
  });
  expect(removals).toBe(6);
});

/** A machine on which each request that changes something in Docker's engine is a step. */
async function countingDockerMachine() {
  const host = await dockerMachine();
  await host.put('/srv/count-requests', countRequests, 0o755);
  await host.stub('docker', `exec \${KILL_AT:+/srv/count-requests} ${dockerClient} "$@"`);
  return host;
}

const dockerSteps = inUsrBin('true', 'rm', 'mkdir');
const onDocker = compose('shop', { dir, env: dockerEnv });
const absentOnDocker = composeAbsent('shop', { env: dockerEnv });
const listObjects = sh`docker ps --all --format '{{.Names}}' | sort; docker network ls --filter type=custom --format '{{.Name}}'`;

test('the first start of a project with Docker Compose, and its removal', async () => {
  const host = await countingDockerMachine();
  await host.put(`${dir}/compose.yaml`, composeFile(service('web', 'environment: [COLOR=red]')));
  const kills = await killAtEachStep(host, onDocker, {
    programs: dockerSteps,
    reset: () => host.ensure(absentOnDocker),
    verify: async () =>
      expect(await host.sh(sh`${listRunning('docker')}; ${listObjects}`)).toBe('web=red\nshop-web-1\nshop_default'),
  });
  expect(kills).toBe(4);
  const removals = await killAtEachStep(host, absentOnDocker, {
    programs: dockerSteps,
    reset: () => host.ensure(onDocker),
    verify: async () => expect(await host.sh(listObjects)).toBe(''),
  });
  expect(removals).toBe(4);
});

test('a service that Docker Compose recreates, beside one that it keeps', async () => {
  const host = await countingDockerMachine();
  const write = (color: string) =>
    host.put(`${dir}/compose.yaml`, composeFile(service('db'), service('web', `environment: [COLOR=${color}]`)));
  const describeDb = sh`docker inspect --format '{{.Id}} {{.State.StartedAt}}' shop-db-1`;
  let color = 'a';
  await write(color);
  await host.ensure(onDocker);
  const db = await host.sh(describeDb);
  const kills = await killAtEachStep(host, onDocker, {
    programs: dockerSteps,
    reset: () => write((color += 'a')),
    verify: async () =>
      expect(await host.sh(sh`${listRunning('docker')}; ${listObjects}; ${describeDb}`)).toBe(
        `db web=${color}\nshop-db-1\nshop-web-1\nshop_default\n${db}`,
      ),
  });
  expect(kills).toBe(6);
});
