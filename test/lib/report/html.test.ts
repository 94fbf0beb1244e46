import { chmodSync, mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { commandFailed } from '../../../lib/core/errors.ts';
import { secret } from '../../../lib/core/secret.ts';
import type { RunEvent } from '../../../lib/report/events.ts';
import { createHtmlView, createJunitView } from '../../../lib/report/files.ts';
import { html } from '../../../lib/report/html/markup.ts';
import { createModelBuilder } from '../../../lib/report/html/model.ts';
import { createHtmlDocument } from '../../../lib/report/html/page.ts';
import { hostRecap, resourceEvent, sampleRun } from '../../support/sample-events.ts';
import { siteRun } from './site-sample.ts';

function renderPage(events: readonly RunEvent[]): string {
  const document = createHtmlDocument(new Date('2026-03-04T05:06:07Z'));
  for (const event of events) document.show(event);
  return document.text();
}

const page = renderPage(siteRun());
/** Returns the visible text, one entry per element. */
const extractText = (text: string): string[] =>
  text
    .replace(/<style>[\s\S]*<\/style>/, '')
    .split(/<[^>]*>/)
    .map((part) => part.trim())
    .filter((part) => part !== '');

test('the page is self-contained, without scripts or external resources', () => {
  expect(page).toMatch(/^<!doctype html>\n<html lang="en">/);
  expect(page).not.toMatch(/<script|<link|<img|<iframe|\ssrc=|\shref=|url\(|@import|\son[a-z]+=/i);
  expect(page).toContain(`content="default-src 'none'; style-src 'unsafe-inline'"`);
  expect(page).toContain('name="viewport" content="width=device-width, initial-scale=1"');
  expect(page).toContain('@media (prefers-color-scheme: dark)');
});

test('the page shows the result, the failure with its fix, and every section', () => {
  expect(extractText(page).slice(0, 6)).toEqual([
    'site: ✖ 1 failure',
    'site',
    '2026-03-04 05:06 UTC',
    ', 37.4 s',
    '✖ 1 failure',
    '5',
  ]);
  expect(page).toContain('<dt>fix:</dt><dd><pre>check the kubelet log on the host: journalctl');
  expect(page.match(/<section id="[a-z]+">/g)?.map((tag) => tag.slice(13, -2))).toEqual([
    'failures',
    'notes',
    'timeline',
    'changes',
    'hosts',
    'roles',
    'slowest',
  ]);
});

test('elements are properly nested', () => {
  const body = page.slice(page.indexOf('<body>')).replace('</html>', '');
  const open: string[] = [];
  for (const [, slash, name = ''] of body.matchAll(/<(\/?)([a-z0-9]+)[^>]*>/g)) {
    if (slash === '') open.push(name);
    const closed = slash === '' ? name : open.pop();
    expect(closed).toBe(name);
  }
  expect(open).toEqual([]);
});

test('the timeline has a bar per role and host, within the run time', () => {
  const bars = [...page.matchAll(/<li class="(ok|changed|failed)" style="left:([\d.]+)%;width:([\d.]+)%"/g)];
  expect(bars).toHaveLength(5 * 11);
  expect(bars.filter(([, status]) => status === 'failed')).toHaveLength(1);
  expect(bars.filter(([, , left, width]) => Number(left) + Number(width) > 100)).toEqual([]);
  expect(page.match(/title="kubeadm-join on k8s-wn02[^"]*/)?.[0]).toBe(
    'title="kubeadm-join on k8s-wn02: failed, 10.3 s, 0 changes, 0 round trips (Build the cluster)',
  );
});

test('identical changes on several hosts are listed once', () => {
  const changes = page.slice(page.indexOf('id="changes"'), page.indexOf('<section id="hosts"'));
  expect(extractText(changes).slice(1)).toEqual([
    'Changes',
    'sysctl',
    '± sysctls 90-kubernetes.conf',
    'net.ipv4.ip_forward 0 → 1',
    'all 5 hosts',
    'chrony',
    '± file /etc/chrony.conf',
    'content differs',
    'k8s-mn01',
    'k8s-mn02',
    'k8s-wn01',
    'k8s-wn02',
    '--- before: /etc/chrony.conf',
    '+++ after: /etc/chrony.conf',
    '@@ -1,2 +1,3 @@',
    'server ntp0.example.org iburst\n server ntp1.example.org iburst',
    '+server ntp2.example.org iburst',
    '± file /etc/chrony.conf',
    'content differs',
    'k8s-mn03',
    '--- before: /etc/chrony.conf',
    '+++ after: /etc/chrony.conf',
    '@@ -0,0 +1,3 @@',
    '+server ntp0.example.org iburst',
    '+server ntp1.example.org iburst',
    '+server ntp2.example.org iburst',
  ]);
});

const end = (exitCode: number, changed = 0): RunEvent => ({
  type: 'run-end',
  recap: [hostRecap('a', { changed })],
  exitCode,
  ms: 5,
  at: 5,
});

test.each([
  [[], '✖ The run did not finish'],
  [[end(0)], '✔ Nothing to do: all hosts are up to date'],
  [[end(0, 2)], '± 2 changes'],
  [[end(1)], '✖ Failed (exit code 1)'],
  [[end(130)], '✖ Interrupted'],
  [siteRun({ check: true }), '± 10 changes to be made'],
] satisfies [readonly RunEvent[], string][])('the result banner, case %#: %s', (events, result) => {
  expect(renderPage(events)).toMatch(new RegExp(`<p class="result [a-z]+">${result.replace(/[()]/g, '\\$&')}</p>`));
});

test('an unreachable host has an empty lane, and removed lines are marked', () => {
  const text = renderPage([
    ...sampleRun(),
    resourceEvent('mn01', {
      status: 'changed',
      changes: [{ path: 'content', from: 'a', to: 'b', text: { before: 'x\n', after: 'y\n' } }],
    }),
  ]);
  expect(text).toMatch(/<h3>wn02<\/h3><ol class="bars"><\/ol>/);
  expect(text).toContain('<span class="del">-x</span>\n<span class="add">+y</span>');
  expect(text).toContain('<tr class="failed">\n<th scope="row">wn02</th>');
});

test('unmatched play-start and play-end events are tolerated', () => {
  const builder = createModelBuilder();
  builder.show({ type: 'play-end', play: 'none', ms: 1, at: 1 });
  builder.show({ type: 'play-start', play: 'p', hosts: [], at: 2 });
  builder.show({ type: 'host-connected', host: 'late', ms: 1, at: 9 });
  expect(builder.model().plays).toEqual([{ play: 'p', from: 2, to: 2 }]);
  expect(renderPage([{ type: 'play-start', play: 'p', hosts: [], at: 2 }])).toContain('title="p: 0 ms"');
});

test('event text is escaped and secrets are redacted', () => {
  const injection = `"><script>alert('x')</script>`;
  secret('canary-on-a-page');
  const text = renderPage([
    { type: 'run-start', playbook: injection, check: false, hosts: [injection], at: 0 },
    { type: 'play-start', play: injection, hosts: [injection], at: 0 },
    { type: 'role-start', host: injection, play: injection, role: injection, at: 0 },
    resourceEvent(injection, {
      id: injection,
      role: injection,
      status: 'changed',
      changes: [{ path: injection, text: { before: '', after: injection } }],
    }),
    { type: 'note', host: injection, role: injection, text: `canary-on-a-page ${injection}`, at: 1 },
    {
      type: 'host-failed',
      host: injection,
      error: commandFailed(injection, { said: `${injection} canary-on-a-page` }),
      at: 1,
    },
  ]);
  expect(text).not.toContain('<script');
  expect(text).not.toContain('canary-on-a-page');
  expect(text).toContain('&lt;script&gt;alert(&#39;x&#39;)');
});

test('html escapes values and inserts markup unchanged', () => {
  expect(html`<p>${'<'}${1}${undefined}${html`<b>`}${[html`<i>`, html`</i>`]}</p>`.text).toBe('<p>&lt;1<b><i></i></p>');
});

test('both files are written when their views are closed', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'report-'));
  const views = [createHtmlView(join(dir, 'a.html')), createJunitView(join(dir, 'a.xml'))];
  for (const event of siteRun()) for (const view of views) view.show(event);
  await Promise.all(views.map((view) => view.close()));
  expect(readFileSync(join(dir, 'a.html'), 'utf8')).toContain('✖ 1 failure');
  expect(readFileSync(join(dir, 'a.xml'), 'utf8')).toContain('<testsuite name="k8s-mn01"');
  expect(statSync(join(dir, 'a.html')).mode & 0o777).toBe(0o600);
  chmodSync(join(dir, 'a.html'), 0o640);
  await createHtmlView(join(dir, 'a.html')).close();
  expect(statSync(join(dir, 'a.html')).mode & 0o777).toBe(0o640);
  rmSync(dir, { recursive: true });
});
