import { type Cases, each, loop, readEach, whole } from '../case.ts';

const oneEach = 'a host has one';
const needsEngine = 'the host has no container engine';
const needsCluster = 'it needs a cluster; see `npm run bench -- --addons`';

const content = '[Service]\nExecStart=/bin/sleep infinity\n[Install]\nWantedBy=multi-user.target\n';
const writeUnit = (suffix: string, text: string): string => `echo '${text}' >/etc/systemd/system/$name.${suffix}`;
const addUnits = `${loop(writeUnit('service', content))}; systemctl daemon-reload`;
const startUnits = (suffix: string): string => `systemctl enable -q --now $(seq -f bench%g.${suffix} "$count")`;
const addTimers = `${loop(writeUnit('timer', '[Timer]\nOnCalendar=yearly\n[Install]\nWantedBy=timers.target'))}
${addUnits}; ${startUnits('timer')}`;

const cronJobs = each((k, { name }) => k.cronJob(name, { run: k.sh`true`, schedule: '@yearly' }));
const timers = each((k, { name }) => k.timer(name, { run: k.sh`true`, onCalendar: 'yearly' }));
const mounts = each((k, { path }) => k.mount(path, { source: 'tmpfs', type: 'tmpfs', options: ['size=1m'] }));
const addMounts = loop('mkdir $name; mount -t tmpfs -o size=1m tmpfs $name');
const addRules = loop('ufw allow $((8000 + i))/tcp');
const ufw = { firewall: 'ufw' } as const;

/** They belong to the host's network namespace, and have no effect on its loopback interface. */
const sysctlKeys = `app_solicit mcast_solicit ucast_solicit mcast_resolicit proxy_qlen unres_qlen gc_stale_time
delay_first_probe_time anycast_delay proxy_delay`
  .split(/\s/)
  .map((name) => `net.ipv4.neigh.lo.${name}`);

export const systemCases: Cases = {
  'cronJob: target': { size: 60, run: cronJobs, bare: loop('echo @yearly root true >/etc/cron.d/$name') },
  cronJobAbsent: { size: 20, before: cronJobs, run: each((k, { name }) => k.cronJobAbsent(name)) },
  'timer: target': { size: 30, run: timers, bare: addTimers },
  timerAbsent: { size: 10, before: timers, run: each((k, { name }) => k.timerAbsent(name)) },
  unit: { size: 20, run: each((k, { name }) => k.unit(`${name}.service`, { content })), bare: addUnits },
  unitAbsent: { size: 10, setup: addUnits, run: each((k, { name }) => k.unitAbsent(`${name}.service`)) },
  service: {
    size: 10,
    setup: addUnits,
    run: each((k, { name }) => k.service(name, { enabled: true, running: true })),
    bare: startUnits('service'),
  },
  'firewallRule: target': {
    size: 100,
    needs: ['ufw'],
    run: each((k, { i }) => k.firewallRule(`${8000 + i}/tcp`, ufw)),
    bare: addRules,
  },
  firewallRuleAbsent: {
    size: 10,
    needs: ['ufw'],
    setup: addRules,
    run: each((k, { i }) => k.firewallRuleAbsent(`${8000 + i}/tcp`, ufw)),
    bare: loop('ufw delete allow $((8000 + i))/tcp'),
  },
  firewallEnabled: {
    size: oneEach,
    needs: ['ufw'],
    setup: 'ufw allow 22/tcp',
    run: whole((k) => k.firewallEnabled(ufw)),
    bare: 'ufw --force enable',
  },
  mount: { size: 20, run: mounts, bare: addMounts },
  mountAbsent: { size: 20, before: mounts, run: each((k, { path }) => k.mountAbsent(path)) },
  mounts: { size: 100, setup: addMounts, run: (k, { read }) => read(k.mounts()), changes: 'never' },
  disks: { size: "the disks are the machine's", run: readEach((k) => k.disks()), changes: 'never' },
  sysctls: {
    size: sysctlKeys.length,
    setup: `sysctl -qw ${sysctlKeys.map((key) => `${key}=100`).join(' ')}`,
    run: each((k, { i, name }) => k.sysctls(`90-${name}.conf`, { [String(sysctlKeys[i - 1])]: 200 })),
  },
  kernelModule: {
    size: 'a container loads none, so it names one that the kernel has',
    run: whole((k) => k.kernelModule('overlay', { persist: 'bench' })),
  },
  hostname: { size: oneEach, run: whole((k) => k.hostname('bench')) },
  timezone: { size: oneEach, run: whole((k) => k.timezone('Europe/Berlin')) },
  swapOff: "a container shares the machine's swap",
  reboot: 'a container has no boot of its own kernel',
  compose: needsEngine,
  composeAbsent: needsEngine,
  image: needsEngine,
  manifest: needsCluster,
  helmRelease: needsCluster,
  helmReleaseAbsent: needsCluster,
};
