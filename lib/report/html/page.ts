import { formatCount } from '../../core/count.ts';
import type { ReportDocument } from '../events.ts';
import { formatDuration } from '../format.ts';
import { sumRecaps } from '../recap.ts';
import { html, type Markup } from './markup.ts';
import { type Bar, createModelBuilder, type Model } from './model.ts';
import { renderChanges, renderFailures, renderHosts, renderNotes, renderRoles, renderSlowest } from './sections.ts';
import { style } from './style.ts';
import { renderTimeline } from './timeline.ts';

/** Builds a self-contained report page: no scripts, no external requests, responsive, with a dark mode. */
export function createHtmlDocument(startedAt = new Date()): ReportDocument {
  const builder = createModelBuilder();
  return {
    show: (event) => builder.show(event),
    text: () => renderPage(builder.model(), startedAt).text,
  };
}

const sections = [renderFailures, renderTimeline, renderChanges, renderHosts, renderRoles, renderNotes, renderSlowest];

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

function describeResult({ exitCode, failures, recap, check }: Model): { tone: Bar['status']; text: string } {
  const { changed, rescued } = sumRecaps(recap);
  if (exitCode === undefined) return { tone: 'failed', text: '✖ The run did not finish' };
  if (exitCode === 130) return { tone: 'failed', text: '✖ Interrupted' };
  if (failures.length > 0) return { tone: 'failed', text: `✖ ${formatCount(failures.length, 'failure')}` };
  if (exitCode !== 0 && exitCode !== 5) return { tone: 'failed', text: `✖ Failed (exit code ${exitCode})` };
  if (rescued > 0)
    return { tone: 'changed', text: `± ${formatCount(changed, 'change')}, ${formatCount(rescued, 'failure')} rescued` };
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
