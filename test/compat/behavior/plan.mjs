// Prints the resolved vars, steps and planned resources of the project in the working directory. It contacts no host,
// and uses only documented exports.
import { resolve } from 'node:path';
import { hostSet, loadInventory, play, secret } from 'konverge';
import { site } from 'konverge/playbooks/site';
import { sysctl } from 'konverge/roles/sysctl';

const { inventory } = await import(resolve('hosts.ts'));
const loaded = await loadInventory(inventory, { file: resolve('hosts.ts') });
const cluster = {
  all: hostSet(loaded.hosts),
  group: (...names) => hostSet(loaded.hosts.filter(({ groups }) => names.some((name) => groups.includes(name)))),
  leaving: hostSet([]),
  folder: loaded.folder,
};
const hosts = [loaded.hosts[0], loaded.hosts.at(-1)];

const factsOf = ({ name, address }) => ({
  os: { family: 'debian', id: 'debian', version: '12', major: 12, codename: 'bookworm' },
  arch: 'amd64',
  kernel: '6.1.0',
  hostname: name,
  machineId: '0'.repeat(32),
  cpus: 4,
  memory: 8192,
  interfaces: [{ name: 'eth0', mac: '02:00:00:00:00:01', addresses: [`${address}/24`] }],
  routes: [],
  defaultInterface: 'eth0',
  systemd: 252,
  selinux: 'absent',
  clockSkew: 0,
});

/** Returns what a step declares before it needs a real host. Templates are stubs. */
async function listResources(step, host) {
  const titles = [];
  const needsHost = new Error('needs a real host');
  const stop = () => Promise.reject(needsHost);
  const ensure = async (...resources) => {
    titles.push(...resources.flat(9).flatMap((each) => (each ? [`${each.kind} ${each.id}`] : [])));
    return resources.map(() => ({ status: 'would-change' }));
  };
  const read = (probe) => ('assumed' in probe ? Promise.resolve(probe.assumed) : stop());
  const context = {
    host,
    facts: factsOf(host),
    check: true,
    inventory: loaded.hosts,
    failedHosts: new Set(),
    note: () => {},
    ensure,
    read,
    on: stop,
    factsOfAll: stop,
    template: () => 'stub\n',
    secretTemplate: () => secret('stub\n'),
  };
  try {
    await step.prepare(host, loaded.hosts).run(context);
  } catch (error) {
    if (error !== needsHost) throw error;
  }
  return titles;
}

for (const { path, value } of loaded.showVars(hosts[0].name)) console.log(`var ${path} = ${value}`);

const own = play('own', cluster.all, [sysctl.for(({ vars }) => ({ modules: vars.kernelModules, settings: {} }))]);
for (const each of [...site.build(cluster), own]) {
  for (const host of hosts.filter(({ name }) => each.hosts.some((member) => member.name === name))) {
    for (const step of each.steps.filter((candidate) => candidate.isFor?.(host) ?? true)) {
      const role = `${each === own ? 'own' : 'site'} ${host === hosts[0] ? 'control-plane' : 'worker'} ${step.role}`;
      console.log(role);
      for (const title of await listResources(step, host)) console.log(`${role}: ${title}`);
    }
  }
}
