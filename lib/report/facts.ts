import type { Facts } from '../resources/facts/facts.ts';
import { findFamily } from '../resources/facts/unavailable.ts';
import type { Paint } from './paint.ts';
import { printable } from './printable.ts';

/** Formats the facts of a host: a heading and one line per fact. Ends with a newline. */
export function formatFacts(host: string, facts: Facts, paint: Paint): string {
  const rows = buildRows(facts).flatMap(([name, values]) =>
    values.map((value, i) =>
      `  ${paint('dim', (i === 0 ? name : '').padEnd(nameWidth))}  ${printable(value)}`.trimEnd(),
    ),
  );
  return `${paint('bold', host)}\n${rows.map((row) => `${row}\n`).join('')}`;
}

const nameWidth = 'default interface'.length;

function buildRows(facts: Facts): readonly (readonly [string, readonly string[]])[] {
  const { os, interfaces, routes } = facts;
  const codename = os.codename === undefined ? '' : ` (${os.codename})`;
  const interfaceLines = interfaces.map(({ name, mac, addresses }) =>
    [name, ...addresses, mac ?? ''].join('  ').trimEnd(),
  );
  return [
    ['os', [`${`${os.id} ${os.version}`.trim()}${codename}, family ${findFamily(facts) ?? 'other'}`]],
    ['kernel', [`${facts.kernel}, ${facts.otherArch ?? facts.arch}`]],
    ['hostname', [facts.hostname]],
    ['cpus', [String(facts.cpus)]],
    ['memory', [`${facts.memory} MiB`]],
    ['interfaces', interfaceLines.length > 0 ? interfaceLines : ['unknown']],
    ['default interface', [facts.defaultInterface ?? 'none']],
    ['routes', routes.length > 0 ? routes : ['none']],
    ['container', [facts.container ?? 'no']],
    ['systemd', [facts.systemd === undefined ? 'none' : String(facts.systemd)]],
    ['selinux', [facts.selinux]],
    ['clock', [formatClockSkew(facts.clockSkew)]],
    ['machine id', [facts.machineId === '' ? 'none' : facts.machineId]],
    ['product uuid', [facts.productUuid ?? 'none']],
  ];
}

function formatClockSkew(skew: number): string {
  if (!Number.isFinite(skew)) return 'unknown';
  return `${Math.abs(skew)} ms ${skew < 0 ? 'behind' : 'ahead of'} the controller`;
}
