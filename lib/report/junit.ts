import { isUnreachable, type KonvergeError } from '../core/errors.ts';
import { formatChanges, listNamedChanges } from './changes.ts';
import { failsDriftCheck } from './drift.ts';
import { escapeMarkup } from './escape.ts';
import { type EventOfType, isChange, type ReportDocument, type StoppedRun, type Undeclared } from './events.ts';
import { formatFailure, formatFailureLine } from './failure.ts';
import { sumBy } from './format.ts';
import { isProjectNote } from './notes.ts';
import { formatStopReason } from './stopped.ts';
import { displayTitle, failedResource } from './titles.ts';
import { formatRemovalLine, undeclaredTitle } from './undeclared.ts';

interface TestCase {
  readonly name: string;
  readonly role: string;
  readonly ms: number;
  failed: boolean;
  error?: KonvergeError;
  unreachable?: boolean;
  output?: string | undefined;
  /** Set for a change that fails the case. */
  readonly isDrift?: boolean;
  /** Why the case did not run. */
  readonly skipped?: string;
}

interface Suite {
  readonly name: string;
  readonly cases: TestCase[];
  readonly notes: Set<string>;
}

/**
 * Builds JUnit XML (the schema of Jenkins' xunit plugin) with a suite per host and a case per resource. A change or a
 * rescued failure is a passed case with output. An unreachable host is an `<error>`; any other problem is a
 * `<failure>`. Work that was not done is a skipped case, and notes are the output of their suite. With
 * `failsOnDrift`, the drift that a dry run finds is a `<failure>` too.
 */
export function createJunitDocument(startedAt = new Date(), failsOnDrift = false): ReportDocument {
  const suites = new Map<string, Suite>();
  let name = 'konverge';
  let ms = 0;
  let check = false;
  const getSuite = (host: string, title = host): Suite =>
    suites.getOrInsertComputed(host, () => ({ name: title, cases: [], notes: new Set() }));
  const getCases = (host: string): TestCase[] => getSuite(host).cases;
  return {
    show(event) {
      ms = event.at;
      if (event.type === 'run-start') ({ playbook: name, check } = event);
      if (event.type === 'run-start') for (const host of event.hosts) getCases(host);
      const isDrift = failsOnDrift && check && failsDriftCheck(event);
      if (event.type === 'resource') getCases(event.host).push({ ...toTestCase(event), isDrift });
      if (event.type === 'rescued') recordRescue(getCases(event.host), event);
      if (event.type === 'host-failed') recordFailure(getCases(event.host), event);
      if (event.type === 'note')
        getSuite(event.host, isProjectNote(event) ? event.role : event.host).notes.add(`${event.role}: ${event.text}`);
      if (event.type === 'note' && isDrift) getCases(event.host).push(toDriftCase(event));
      if (event.type === 'run-end' && event.error !== undefined)
        getSuite('', 'project').cases.push({
          name: event.error.code,
          role: 'run',
          ms: 0,
          failed: true,
          error: event.error,
        });
      if (event.type === 'run-end' && event.stopped !== undefined) recordStop(getCases, event.stopped);
      if (event.type === 'run-end') recordUndeclared(getCases, failsOnDrift && check, event.undeclared);
    },
    text() {
      const counts = formatCounts([...suites.values()].flatMap(({ cases }) => cases));
      return [
        '<?xml version="1.0" encoding="UTF-8"?>',
        `<testsuites name="${escapeMarkup(name)}" ${counts} time="${toSeconds(ms)}">`,
        ...[...suites.values()].map((suite) => renderSuite(suite, startedAt)),
        '</testsuites>\n',
      ].join('\n');
    },
  };
}

function toTestCase(event: EventOfType<'resource'>): TestCase {
  const { role, id, ms, status, changes } = event;
  const output = isChange({ status }) ? `${status}: ${formatChanges(listNamedChanges({ id, changes }))}` : undefined;
  return { name: displayTitle(event), role, ms, failed: status === 'failed', output };
}

function toDriftCase({ id, role, text }: EventOfType<'note'>): TestCase {
  return { name: id ?? role, role, ms: 0, failed: false, output: text, isDrift: true };
}

/** Lets the failed resource's case pass, or adds a case if the call failed outside a resource. */
function recordRescue(cases: TestCase[], { error, role }: EventOfType<'rescued'>): void {
  const name = failedResource(error) ?? error.code;
  const result = { failed: false, output: formatFailure(error, { isRescued: true }) };
  const failedCase = cases.find((testCase) => testCase.failed && testCase.name === name);
  if (failedCase === undefined) cases.push({ name, role, ms: 0, ...result });
  else Object.assign(failedCase, result);
}

/** Attaches the error to the failed resource's case, or adds a case if the host failed outside a resource. */
function recordFailure(cases: TestCase[], { error, host, play = '' }: EventOfType<'host-failed'>): void {
  const hostError = error.at({ host });
  const failure = { error: hostError, unreachable: isUnreachable(hostError, host) };
  const failedCase = cases.findLast((testCase) => testCase.failed && testCase.error === undefined);
  if (failedCase === undefined) cases.push({ name: error.code, role: play, ms: 0, failed: true, ...failure });
  else Object.assign(failedCase, failure);
}

function recordStop(getCases: (host: string) => TestCase[], stopped: StoppedRun): void {
  const skipped = { role: stopped.play ?? 'run', ms: 0, failed: false, skipped: formatStopReason(stopped) };
  for (const host of stopped.notReached) getCases(host).push({ name: 'not reached', ...skipped });
  for (const host of stopped.unfinished) getCases(host).push({ name: 'not finished', ...skipped });
}

function recordUndeclared(
  getCases: (host: string) => TestCase[],
  isDrift: boolean,
  items: readonly Undeclared[] = [],
): void {
  for (const item of items) {
    const output = `no longer declared: ${formatRemovalLine(item)}`;
    getCases(item.host).push({ name: undeclaredTitle(item), role: item.role, ms: 0, failed: false, output, isDrift });
  }
}

function renderSuite({ name: host, cases, notes }: Suite, startedAt: Date): string {
  const timestamp = startedAt.toISOString().slice(0, 19);
  const time = toSeconds(sumBy(cases, ({ ms }) => ms));
  const name = escapeMarkup(host);
  return [
    `  <testsuite name="${name}" hostname="${name}" timestamp="${timestamp}" ${formatCounts(cases)} time="${time}">`,
    ...cases.map((testCase) => renderCase(testCase, host)),
    ...(notes.size === 0 ? [] : [`    <system-out>${escapeMarkup([...notes].join('\n'))}</system-out>`]),
    '  </testsuite>',
  ].join('\n');
}

function renderCase(testCase: TestCase, host: string): string {
  const { name, role, ms, failed, error, unreachable, output, skipped, isDrift = false } = testCase;
  const className = escapeMarkup(`${host}.${role}`);
  const open = `    <testcase classname="${className}" name="${escapeMarkup(name)}" time="${toSeconds(ms)}"`;
  if (skipped !== undefined) return `${open}><skipped message="${escapeMarkup(skipped)}"/></testcase>`;
  if (failed) return `${open}>${renderFailure(error, unreachable)}</testcase>`;
  if (isDrift) return `${open}><failure type="Drift" message="${escapeMarkup(output ?? '')}"/></testcase>`;
  return output === undefined ? `${open}/>` : `${open}><system-out>${escapeMarkup(output)}</system-out></testcase>`;
}

function renderFailure(error: KonvergeError | undefined, unreachable = false): string {
  if (error === undefined) return '<failure/>';
  const tag = unreachable ? 'error' : 'failure';
  const attributes = `type="${escapeMarkup(error.code)}" message="${escapeMarkup(formatFailureLine(error))}"`;
  return `<${tag} ${attributes}>${escapeMarkup(formatFailure(error))}</${tag}>`;
}

function formatCounts(cases: readonly TestCase[]): string {
  const failures = cases.filter(({ failed, isDrift = false }) => failed || isDrift);
  const errors = failures.filter(({ unreachable }) => unreachable === true).length;
  const skipped = cases.filter((testCase) => testCase.skipped !== undefined).length;
  return `tests="${cases.length}" failures="${failures.length - errors}" errors="${errors}" skipped="${skipped}"`;
}

const toSeconds = (ms: number): string => (ms / 1000).toFixed(3);
