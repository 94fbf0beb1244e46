import { formatCount } from '../../core/count.ts';
import { groupBy } from '../../core/objects.ts';
import { formatCommand, formatFailureLine, isScript } from '../failure.ts';
import { formatDuration, sumBy } from '../format.ts';
import { printable } from '../printable.ts';
import { recapColumns, sumRecaps } from '../recap.ts';
import { html, type Markup } from './markup.ts';
import type { ChangeGroup, Model } from './model.ts';

export function renderFailures({ failures }: Model): Markup | undefined {
  if (failures.length === 0) return undefined;
  const cards = failures.map((error) => {
    const { ran, said, fix, place } = error.details;
    const script = isScript(ran)
      ? html`<details><summary>script</summary><pre>${printable(ran ?? '').trim()}</pre></details>`
      : undefined;
    return html`<article class="failure"><h3>✖ ${formatFailureLine(error)}</h3><dl>
${renderField('command', formatCommand(error.details, 'below'))}${renderField('output', said)}${renderField('from', place?.at)}${renderField('fix', fix)}</dl>${script}</article>`;
  });
  return html`<section id="failures"><h2>Failures</h2>${cards}</section>`;
}

function renderField(name: string, text: string | undefined): Markup | undefined {
  const value = printable(text ?? '').trim();
  return value === '' ? undefined : html`<dt>${name}:</dt><dd><pre>${value}</pre></dd>`;
}

export function renderChanges({ changes, check, lanes }: Model): Markup | undefined {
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
  const heading = html`<b>± ${title}</b> <span class="summary">${summary}</span> ${badges}`;
  if (diff === '') return html`<li>${heading}</li>`;
  return html`<li><details><summary>${heading}</summary><pre class="diff"><code>${diff.split('\n').map(renderDiffLine)}</code></pre></details></li>`;
}

function renderDiffLine(line: string): Markup {
  const kind = /^(\+\+\+|---|@@)/.test(line) ? 'at' : line.startsWith('+') ? 'add' : line.startsWith('-') ? 'del' : '';
  return kind === '' ? html`${line}\n` : html`<span class="${kind}">${line}</span>\n`;
}

export function renderHosts({ recap, check }: Model): Markup | undefined {
  if (recap.length === 0) return undefined;
  const hasRescued = sumRecaps(recap).rescued > 0;
  const rows = recap.map(
    (row) => html`<tr class="${row.failed > 0 || row.unreachable ? 'failed' : row.changed > 0 ? 'changed' : 'ok'}">
<th scope="row">${row.host}</th><td>${row.ok}</td><td>${row.changed}</td><td>${row.failed}</td>
<td>${row.unreachable ? 'yes' : 'no'}</td><td>${row.skipped}</td>${hasRescued ? html`<td>${row.rescued}</td>` : undefined}<td>${formatDuration(row.ms)}</td><td>${row.trips}</td></tr>`,
  );
  return html`<section id="hosts"><h2>Hosts</h2>${renderTable(recapColumns(check, hasRescued), rows)}</section>`;
}

export function renderNotes({ notes }: Model): Markup | undefined {
  if (notes.length === 0) return undefined;
  const items = notes.map(({ host, role, text }) => html`<li><b>${host} · ${role}:</b> ${text}</li>`);
  return html`<section id="notes"><h2>Notes</h2><ul class="notes">${items}</ul></section>`;
}

export function renderRoles({ lanes }: Model): Markup | undefined {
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

export function renderSlowest({ slowest }: Model): Markup | undefined {
  if (slowest.length === 0) return undefined;
  const rows = slowest.map(
    ({ host, role, kind, id, ms }) =>
      html`<tr><th scope="row">${kind} ${id}</th><td>${formatDuration(ms)}</td><td>${host}</td><td>${role}</td></tr>`,
  );
  return html`<section id="slowest"><h2>Slowest resources</h2>${renderTable(['resource', 'time', 'host', 'role'], rows)}</section>`;
}

const renderTable = (headers: readonly string[], rows: readonly Markup[]): Markup =>
  html`<div class="scroll"><table><thead><tr>${headers.map((header) => html`<th scope="col">${header}</th>`)}</tr></thead>
<tbody>${rows}</tbody></table></div>`;
