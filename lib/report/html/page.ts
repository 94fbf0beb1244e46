import { formatCount } from '../../core/count.ts';
import { groupBy } from '../../core/objects.ts';
import type { ReportDocument } from '../events.ts';
import { formatCommand, formatFailureLine, isScript } from '../failure.ts';
import { formatDuration, formatElapsed, sumBy } from '../format.ts';
import { recapColumns, sumRecaps } from '../host-table.ts';
import { formatNoteOrigin } from '../notes.ts';
import { printable } from '../printable.ts';
import { formatRetryHint, formatStop } from '../stopped.ts';
import { displayTitle } from '../titles.ts';
import { formatUndeclared, formatUndeclaredCount } from '../undeclared.ts';
import { html, type Markup } from './markup.ts';
import { type Bar, type ChangeGroup, createModelBuilder, type Lane, type Model } from './model.ts';
import { style } from './style.ts';

const symbols: Readonly<Record<Bar['status'], string>> = { ok: '✔', changed: '±', failed: '✖' };

function renderFailures({ failures }: Model): Markup | undefined {
  if (failures.length === 0) return undefined;
  const cards = failures.map((error) => {
    const { ran, said, fix, place } = error.details;
    const script = isScript(ran)
      ? html`<details><summary>script</summary><pre>${printable(ran ?? '').trim()}</pre></details>`
      : undefined;
    return html`<article class="failure"><h3>${symbols.failed} ${formatFailureLine(error)}</h3><dl>
${renderField('command', formatCommand(error.details, 'below'))}${renderField('output', said)}${renderField('from', place?.at)}${renderField('fix', fix)}</dl>${script}</article>`;
  });
  return html`<section id="failures"><h2>Failures</h2>${cards}</section>`;
}

function renderRemainingWork({ stopped, retry }: Model): Markup | undefined {
  const lines = [...(stopped === undefined ? [] : formatStop(stopped)), ...[formatRetryHint(retry) ?? []].flat()];
  if (lines.length === 0) return undefined;
  return html`<section id="remaining"><h2>Remaining work</h2><ul class="notes">${lines.map((line) => html`<li>${line.trim()}</li>`)}</ul></section>`;
}

function renderField(name: string, text: string | undefined): Markup | undefined {
  const value = printable(text ?? '').trim();
  return value === '' ? undefined : html`<dt>${name}:</dt><dd><pre>${value}</pre></dd>`;
}

function renderChanges({ changes, check, lanes }: Model): Markup | undefined {
  if (changes.length === 0) return undefined;
  const blocks = [...groupBy(changes, ({ role }) => role)].map(([role, group]) => {
    const items = group.map((change) => renderChange(change, lanes.length));
    return html`<article class="role"><h3>${role}</h3><ul>${items}</ul></article>`;
  });
  return html`<section id="changes"><h2>${check ? 'Pending changes' : 'Changes'}</h2>${blocks}</section>`;
}

function renderChange({ title, summary, diff, hosts }: ChangeGroup, hostCount: number): Markup {
  const names = hosts.length === hostCount && hostCount > 1 ? [`all ${formatCount(hostCount, 'host')}`] : hosts;
  const badges = names.map((name) => html`<span class="host">${name}</span> `);
  const heading = html`<b>${symbols.changed} ${title}</b> <span class="summary">${summary}</span> ${badges}`;
  if (diff === '') return html`<li>${heading}</li>`;
  return html`<li><details><summary>${heading}</summary><pre class="diff"><code>${diff.split('\n').map(renderDiffLine)}</code></pre></details></li>`;
}

function renderDiffLine(line: string): Markup {
  const kind = /^(\+\+\+|---|@@)/.test(line) ? 'at' : line.startsWith('+') ? 'add' : line.startsWith('-') ? 'del' : '';
  return kind === '' ? html`${line}\n` : html`<span class="${kind}">${line}</span>\n`;
}

function renderHosts({ recap, check }: Model): Markup | undefined {
  if (recap.length === 0) return undefined;
  const hasRescued = sumRecaps(recap).rescued > 0;
  const rows = recap.map(
    (row) => html`<tr class="${row.failed > 0 || row.unreachable ? 'failed' : row.changed > 0 ? 'changed' : 'ok'}">
<th scope="row">${row.host}</th><td>${row.ok}</td><td>${row.changed}</td><td>${row.failed}</td>
<td>${row.unreachable ? 'yes' : 'no'}</td><td>${row.skipped}</td>${hasRescued ? html`<td>${row.rescued}</td>` : undefined}<td>${formatDuration(row.ms)}</td><td>${row.trips}</td></tr>`,
  );
  return html`<section id="hosts"><h2>Hosts</h2>${renderTable(recapColumns(check, hasRescued), rows)}</section>`;
}

function renderNotes({ notes }: Model): Markup | undefined {
  if (notes.length === 0) return undefined;
  const items = notes.map((note) => html`<li><b>${formatNoteOrigin(note)}:</b> ${note.text}</li>`);
  return html`<section id="notes"><h2>Notes</h2><ul class="notes">${items}</ul></section>`;
}

function renderUndeclared({ undeclared = [] }: Model): Markup | undefined {
  if (undeclared.length === 0) return undefined;
  return html`<section id="undeclared"><h2>No longer declared</h2><pre>${formatUndeclared(undeclared)}</pre></section>`;
}

function renderRoles({ lanes }: Model): Markup | undefined {
  const allRuns = lanes.flatMap(({ host, bars }) => bars.map((bar) => ({ host, ...bar, ms: bar.to - bar.from })));
  if (allRuns.length === 0) return undefined;
  const rows = [...groupBy(allRuns, ({ role }) => role)].map(([role, group]) => {
    const runs = group.toSorted((a, b) => b.ms - a.ms);
    return html`<tr><th scope="row">${role}</th><td>${runs.length}</td><td>${sumBy(runs, (run) => run.changes)}</td>
<td>${formatDuration(runs[0]?.ms ?? 0)}</td><td>${runs[0]?.host ?? ''}</td><td>${sumBy(runs, (run) => run.trips)}</td></tr>`;
  });
  const headers = ['role', 'hosts', 'changes', 'slowest', 'slowest on', 'round trips'];
  return html`<section id="roles"><h2>Roles</h2>${renderTable(headers, rows)}</section>`;
}

function renderSlowest({ slowest }: Model): Markup | undefined {
  if (slowest.length === 0) return undefined;
  const rows = slowest.map(
    ({ host, role, ms, ...resource }) =>
      html`<tr><th scope="row">${displayTitle(resource)}</th><td>${formatDuration(ms)}</td><td>${host}</td><td>${role}</td></tr>`,
  );
  return html`<section id="slowest"><h2>Slowest resources</h2>${renderTable(['resource', 'time', 'host', 'role'], rows)}</section>`;
}

const renderTable = (headers: readonly string[], rows: readonly Markup[]): Markup =>
  html`<div class="scroll"><table><thead><tr>${headers.map((header) => html`<th scope="col">${header}</th>`)}</tr></thead>
<tbody>${rows}</tbody></table></div>`;

const labels: Readonly<Record<Bar['status'], string>> = { ok: 'up to date', changed: 'changed', failed: 'failed' };

/** Renders a band per play, a lane per host and a bar per role. Positions are percentages, to fit any screen. */
function renderTimeline({ lanes, plays, ms, check }: Model): Markup {
  const totalMs = Math.max(1, ms);
  const percent = (at: number): string => `${((100 * at) / totalMs).toFixed(3)}%`;
  const position = (from: number, to: number): string =>
    `left:${percent(from)};width:${percent(Math.max(0, to - from))}`;
  const bands = plays.map(({ play, from, to }) => {
    const end = to > from ? to : ms;
    return html`<li style="${position(from, end)}" title="${play}: ${formatDuration(end - from)}"><span>${play}</span></li>`;
  });
  return html`<section id="timeline"><h2>Timeline</h2>
<div class="chart">
<ol class="plays">${bands}</ol>
${lanes.map((lane) => renderLane(lane, position, check))}
<ol class="axis" aria-hidden="true">${chooseTicks(totalMs).map((at) => html`<li style="left:${percent(at)}">${formatElapsed(at)}</li>`)}</ol>
</div>
<p class="legend"><span class="key ok">${symbols.ok} up to date</span> <span class="key changed">${symbols.changed} ${check ? 'would change' : 'changed'}</span> <span class="key failed">${symbols.failed} failed</span></p>
</section>`;
}

function renderLane({ host, bars }: Lane, position: (from: number, to: number) => string, check: boolean): Markup {
  const items = bars.map(({ role, play, from, to, status, changes, trips }) => {
    const label = status === 'changed' && check ? 'would change' : labels[status];
    const counts = `${formatCount(changes, 'change')}, ${formatCount(trips, 'round trip')}`;
    const title = `${role} on ${host}: ${label}, ${formatDuration(to - from)}, ${counts} (${play})`;
    return html`<li class="${status}" style="${position(from, to)}" title="${title}"><span>${symbols[status]} ${role}</span></li>`;
  });
  return html`<div class="lane"><h3>${host}</h3><ol class="bars">${items}</ol></div>
`;
}

const steps = [1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1800, 3600, 7200, 14_400].map((seconds) => seconds * 1000);

/** Returns up to five round times for the axis. */
function chooseTicks(totalMs: number): readonly number[] {
  const step = steps.find((candidate) => totalMs / candidate <= 5) ?? totalMs / 4;
  return Array.from({ length: Math.floor((totalMs * 0.96) / step) + 1 }, (_, i) => i * step);
}

/** Builds a self-contained report page: no scripts, no external requests, responsive, with a dark mode. */
export function createHtmlDocument(startedAt = new Date()): ReportDocument {
  const builder = createModelBuilder();
  return {
    show: (event) => builder.show(event),
    text: () => renderPage(builder.model(), startedAt).text,
  };
}

const sections = [
  renderFailures,
  renderRemainingWork,
  renderUndeclared,
  renderNotes,
  renderTimeline,
  renderChanges,
  renderHosts,
  renderRoles,
  renderSlowest,
];

// The style sheet is a constant and must not be escaped.
const styleSheet: Markup = { ...html``, text: style };

function renderPage(model: Model, startedAt: Date): Markup {
  const { tone, text } = describeResult(model);
  const timestamp = startedAt.toISOString();
  // The page needs only inline styles, so the Content Security Policy forbids everything else.
  return html`<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">
<title>${model.playbook}: ${text}</title>
<style>${styleSheet}</style>
</head>
<body>
<header>
<h1>${model.playbook}</h1>
<p class="started"><time datetime="${timestamp}">${timestamp.slice(0, 16).replace('T', ' ')} UTC</time>, ${formatDuration(model.ms)}</p>
<p class="result ${tone}">${text}</p>
${renderTotals(model)}
</header>
<main>
${sections.flatMap((render) => render(model) ?? [])}
</main>
<footer>konverge</footer>
</body>
</html>
`;
}

function describeResult({ exitCode, failures, recap, check, notes, undeclared = [] }: Model): {
  tone: Bar['status'];
  text: string;
} {
  const { changed, rescued } = sumRecaps(recap);
  if (exitCode === undefined) return { tone: 'failed', text: '✖ The run did not finish' };
  if (exitCode === 130) return { tone: 'failed', text: '✖ Interrupted' };
  if (failures.length > 0) return { tone: 'failed', text: `✖ ${formatCount(failures.length, 'failure')}` };
  if (exitCode !== 0 && exitCode !== 5) return { tone: 'failed', text: `✖ Failed (exit code ${exitCode})` };
  if (rescued > 0)
    return { tone: 'changed', text: `± ${formatCount(changed, 'change')}, ${formatCount(rescued, 'failure')} rescued` };
  if (changed === 0 && undeclared.length > 0)
    return { tone: 'changed', text: `± ${formatUndeclaredCount(undeclared)}` };
  if (changed === 0 && notes.some(({ drift }) => drift))
    return { tone: 'changed', text: '± The notes name differences that remain' };
  if (changed === 0) return { tone: 'ok', text: '✔ Nothing to do: all hosts are up to date' };
  return { tone: 'changed', text: `± ${formatCount(changed, 'change')}${check ? ' to be made' : ''}` };
}

function renderTotals({ recap, lanes, check }: Model): Markup {
  const totals = sumRecaps(recap);
  const tiles: readonly (readonly [number, string])[] = [
    [lanes.length, 'hosts'],
    [totals.ok, 'up to date'],
    [totals.changed, check ? 'would change' : 'changed'],
    [totals.failed, 'failed'],
    [totals.unreachable, 'unreachable'],
    [totals.trips, 'round trips'],
  ];
  return html`<ul class="tiles">${tiles.map(([count, label]) => html`<li><b>${count}</b><span>${label}</span></li>`)}</ul>`;
}
