// Benchmarks a run without changes. The lab must be up and converged; --bare wipes its hosts before each run. See
// test/README.md.
import { execFileSync } from 'node:child_process';
import { parseArgs } from 'node:util';
import { lab } from '../e2e/site.ts';
import { hosts as machines } from '../lab/layout.ts';
import { checkOut, median, root } from './comparison.ts';
import { tenAddons } from './fleet/addons.ts';
import { startDelayProxy, startSilentServer } from './fleet/delay.ts';
import { type Measurement, measure, type Scenario, silentPort } from './fleet/measure.ts';
import { fleetNetwork } from './fleet/network.ts';

const shift = 10_000;
const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    hosts: { type: 'string' },
    delay: { type: 'string', default: '0,50,150' },
    dead: { type: 'string', default: '0' },
    times: { type: 'string', default: '5' },
    bare: { type: 'boolean', default: false },
    addons: { type: 'boolean', default: false },
    against: { type: 'string' },
  },
});
/** Hosts that share a machine cannot all converge, hold the lock or pass preflight. They also need larger networks. */
const largeFleetArgs = [
  '--check',
  '--skip-tags',
  'preflight',
  '-e',
  `cluster.nodeNetwork=${fleetNetwork}`,
  '-e',
  "kubeadm.controllerManagerExtraArgs.node-cidr-mask-size='26'",
];
const numbers = (text: string): readonly number[] => text.split(',').map(Number);

function formatRow(name: string, all: readonly Measurement[]): string {
  const medianOf = (key: keyof Measurement): number => median(all.map((sample) => sample[key]));
  const [wall, cpu, memory] = [medianOf('wall').toFixed(2), medianOf('cpu').toFixed(0), medianOf('memory').toFixed(0)];
  return `  ${name.padEnd(10)} ${wall} s, ${medianOf('trips')} round trips per host, ${cpu} ms CPU, ${memory} MB, ${medianOf('changed')} changes, event loop blocked for ${medianOf('held').toFixed(0)} ms\n`;
}

/**
 * Routes the fake host addresses to this machine, so that connections to them are refused at once and never leave it. The
 * lab's subnet is more specific and unaffected. An `unreachable` route would be slow: Linux sends one ICMP error per
 * second.
 */
function blockFakeAddresses(): () => void {
  const route = (what: string): Buffer =>
    execFileSync('ip', ['route', what, 'local', fleetNetwork, 'dev', 'lo', 'table', 'main']);
  route('replace');
  return () => route('del');
}

function measureOnce(folder: string, scenario: Scenario): Promise<Measurement> {
  if (values.bare) lab('reset', ...Object.keys(machines));
  return measure(folder, scenario);
}

const unblock = blockFakeAddresses();
const hanging = await startSilentServer(silentPort);
const other = values.against === undefined ? undefined : checkOut(values.against);
const addons = values.addons ? tenAddons() : undefined;
const runOnLab = (flags: readonly string[]): Promise<Measurement> =>
  measure(root, { hosts: Object.keys(machines).length, dead: 0, shift: 0, flags: [...flags, '--tags', 'addons'] });
try {
  if (addons !== undefined) await runOnLab(addons.present);
  for (const delay of numbers(values.delay)) {
    const proxies = await Promise.all(Object.values(machines).map(({ port }) => startDelayProxy(port, shift, delay)));
    for (const hosts of numbers(values.hosts ?? (values.addons ? '5' : '5,50,500'))) {
      const flags = [...(hosts > Object.keys(machines).length ? largeFleetArgs : []), ...positionals];
      const scenario = { hosts, dead: Number(values.dead), shift: delay === 0 ? 0 : shift, flags };
      const [current, baseline, withAddons]: [Measurement[], Measurement[], Measurement[]] = [[], [], []];
      for (let i = 0; i < Number(values.times); i++) {
        // Run the current commit last, so that it determines the final state of the hosts.
        if (other !== undefined) baseline.push(await measureOnce(other.folder, scenario));
        if (addons !== undefined)
          withAddons.push(await measure(root, { ...scenario, flags: [...flags, ...addons.present] }));
        current.push(await measureOnce(root, scenario));
      }
      process.stdout.write(`${hosts} hosts, ${delay} ms round trip\n${formatRow('this', current)}`);
      if (addons !== undefined) process.stdout.write(formatRow('10 add-ons', withAddons));
      if (other !== undefined) process.stdout.write(formatRow(values.against ?? '', baseline));
    }
    for (const proxy of proxies) proxy.close();
  }
} finally {
  hanging.close();
  unblock();
  other?.remove();
  if (addons !== undefined) await runOnLab(addons.absent).finally(addons.deleteFiles);
}
