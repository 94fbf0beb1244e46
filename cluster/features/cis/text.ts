import type { Paint } from '../../../lib/index.ts';
import { abbreviateNames, collapseHostRanges, formatCount, groupBy, oneLine } from '../../../lib/internal.ts';
import { type CisReport, type ControlReport, type ControlResult, classifyControl, classifyResult } from './report.ts';

const labels = {
  pass: ['pass', 'green'],
  fail: ['FAIL', 'red'],
  excepted: ['except', 'yellow'],
  notApplicable: ['n/a', 'dim'],
} as const;

const labelWidth = 8;
const idWidth = 8;
const indent = ' '.repeat(labelWidth + idWidth);
/** The number of different results of one control, and of host errors, that are shown without `all`. */
const maxGroups = 5;

/**
 * Formats the report for a terminal: a line for each control, and the reasons of those that do not pass. Hosts with the
 * same result share a line. `all` adds the reasons of passes, and abbreviates nothing.
 */
export function formatCisReport(report: CisReport, paint: Paint, { all = false } = {}): string {
  const { cluster, benchmark, summary, hosts, controls } = report;
  const uninspected = new Set(hosts.filter(({ error }) => error !== undefined).map(({ name }) => name));
  const counts = `${summary.pass} pass, ${summary.fail} fail, ${summary.excepted} excepted, ${summary.notApplicable} not applicable`;
  const failing = hosts.filter((host) => host.controls.fail > 0).map(({ name }) => name);
  return [
    paint('bold', `${cluster}: ${benchmark.name} ${benchmark.version}, ${countHosts(hosts.length)}`),
    '',
    ...controls.flatMap((control) => controlLines(control, paint, all)),
    '',
    ...errorLines(hosts, all).map((line) => paint('red', line)),
    ...(failing.length === 0 ? [] : [`Failures on ${formatHosts(failing, all)}`]),
    paint(
      'bold',
      `${controls.length} controls: ${counts}${uninspected.size === 0 ? '' : `; ${countHosts(uninspected.size)} not inspected`}`,
    ),
  ].join('\n');
}

function controlLines(control: ControlReport, paint: Paint, all: boolean): readonly string[] {
  const { id, title, automated, results } = control;
  const [label, style] = labels[classifyControl(control)];
  const heading = `${paint(style, label.padEnd(labelWidth))}${id.padEnd(idWidth)}${title}${automated ? '' : ' (manual)'}`;
  if (results.length === 0) return [heading, `${indent}it concerns none of the selected hosts`];
  const isFailure = (result: ControlResult): number => Number(classifyResult(result) === 'fail');
  const shown = results
    .filter(({ status }) => all || status !== 'pass')
    .toSorted((a, b) => isFailure(b) - isFailure(a));
  const details = limit(shown, all, (result) => resultLines(result, control, all));
  return [heading, ...details.map((line) => indent + line)];
}

function resultLines(result: ControlResult, control: ControlReport, all: boolean): readonly string[] {
  const { hosts, reason, unverified, exception } = result;
  const outcome = classifyResult(result);
  const label = outcome === classifyControl(control) ? '' : `${labels[outcome][0]} on `;
  return [
    `${label}${formatHosts(hosts, all)}: ${unverified ? 'not verified: ' : ''}${oneLine(reason)}`,
    ...(exception === undefined ? [] : [`  exception: ${oneLine(exception)}`]),
  ];
}

function errorLines(hosts: CisReport['hosts'], all: boolean): readonly string[] {
  const failed = hosts.flatMap(({ name, error }) => (error === undefined ? [] : [{ name, error }]));
  return limit([...groupBy(failed, ({ error }) => error)], all, ([error, group]) => {
    const names = group.map(({ name }) => name);
    return [`Cannot inspect ${formatHosts(names, all)}: ${oneLine(error)}`];
  });
}

function limit<T>(groups: readonly T[], all: boolean, toLines: (group: T) => readonly string[]): readonly string[] {
  if (all || groups.length <= maxGroups) return groups.flatMap(toLines);
  return [...groups.slice(0, maxGroups).flatMap(toLines), `and ${groups.length - maxGroups} more; --all lists them`];
}

const countHosts = (count: number): string => formatCount(count, 'host');

function formatHosts(names: readonly string[], all: boolean): string {
  const ranges = collapseHostRanges(names);
  const list = all ? ranges.join(', ') : abbreviateNames(ranges);
  return names.length > maxGroups ? `${countHosts(names.length)} (${list})` : list;
}
