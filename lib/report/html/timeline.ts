import { formatCount } from '../../core/count.ts';
import { formatDuration, formatElapsed } from '../format.ts';
import { html, type Markup } from './markup.ts';
import type { Bar, Lane, Model } from './model.ts';

const symbols: Readonly<Record<Bar['status'], string>> = { ok: '✔', changed: '±', failed: '✖' };
const labels: Readonly<Record<Bar['status'], string>> = { ok: 'up to date', changed: 'changed', failed: 'failed' };

/** Renders a band per play, a lane per host and a bar per role. Positions are percentages, to fit any screen. */
export function renderTimeline({ lanes, plays, ms, check }: Model): Markup {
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
<p class="legend"><span class="key ok">✔ up to date</span> <span class="key changed">± ${check ? 'would change' : 'changed'}</span> <span class="key failed">✖ failed</span></p>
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
