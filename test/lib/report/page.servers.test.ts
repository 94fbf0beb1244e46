import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { z } from 'zod';
import type { RunEvent } from '../../../lib/report/events.ts';
import { createHtmlView } from '../../../lib/report/files.ts';
import { type OpenBrowser, openBrowser, prepareChromium } from './browser/chromium.ts';
import { failures, richHosts, richRun } from './rich-sample.ts';

// Tests the HTML report in Chromium, at phone and desktop widths, in light and dark mode.

const measure = readFileSync(join(import.meta.dirname, 'browser/measure.js'), 'utf8');
const metricsSchema = z.object({
  dark: z.boolean(),
  pageWidth: z.number(),
  viewWidth: z.number(),
  texts: z.number(),
  lowContrast: z.array(z.string()),
  overflowing: z.array(z.string()),
  tooSmall: z.array(z.string()),
});

let folder: string;
let chromium: OpenBrowser;

beforeAll(async () => {
  prepareChromium();
  folder = mkdtempSync(join(tmpdir(), 'konverge-page-'));
  chromium = await openBrowser();
}, 600_000);
afterAll(async () => {
  await chromium.close();
  rmSync(folder, { recursive: true });
});

async function writeReport(name: string, events: readonly RunEvent[]): Promise<string> {
  const file = join(folder, `${name}.html`);
  const view = createHtmlView(file);
  for (const event of events) view.show(event);
  await view.close();
  return pathToFileURL(file).href;
}

/** Opens the page. `problems` collects console errors and external requests. */
async function openPage(url: string, width: number, colorScheme: 'light' | 'dark') {
  const page: Page = await chromium.browser.newPage({ viewport: { width, height: 844 }, colorScheme });
  const problems: string[] = [];
  page.on('console', (message) => message.type() === 'error' && problems.push(message.text()));
  page.on('pageerror', (error) => problems.push(error.message));
  page.on('request', (request) => request.url() === url || problems.push(request.url()));
  await page.goto(url);
  return { page, problems };
}

describe.each([
  ['with failures', richRun()],
  ['that was interrupted', richRun({ interrupted: true })],
])('a run %s', (name, events) => {
  it.each([
    [390, 'light'],
    [390, 'dark'],
    [1280, 'light'],
    [1280, 'dark'],
  ] as const)('%d px wide, %s: fits the viewport, is legible and makes no requests', async (width, scheme) => {
    const { page, problems } = await openPage(await writeReport(name, events), width, scheme);
    const metrics = metricsSchema.parse(await page.evaluate(measure));
    await page.close();
    expect(metrics).toMatchObject({ dark: scheme === 'dark', viewWidth: width, pageWidth: width });
    expect(metrics).toMatchObject({ lowContrast: [], overflowing: [], tooSmall: [] });
    // Guards against measuring an empty page.
    expect(metrics.texts).toBeGreaterThan(300);
    expect(problems).toEqual([]);
  });
});

it('shows each failure with its fix, a lane per host and a bar per role', async () => {
  const { page } = await openPage(await writeReport('failures', richRun()), 390, 'light');
  for (const { error } of failures) {
    const fix = page.locator('.failure dd', { hasText: error.details.fix?.split('\n')[0] ?? 'no fix' });
    expect(await fix.isVisible()).toBe(true);
  }
  expect(await page.locator('.lane').count()).toBe(richHosts.length);
  const barCount = await page
    .locator('.lane')
    .first()
    .locator('.bars li')
    .evaluateAll((bars) => bars.length);
  expect(barCount).toBe(14);
  const box = await page.locator('.bars li').first().boundingBox();
  expect(Math.min(box?.width ?? 0, box?.height ?? 0)).toBeGreaterThan(2);
  expect(await page.locator('.result').innerText()).toBe('✖ 3 failures');
  await page.close();
});

it('opens and closes a diff by keyboard, with a visible focus ring', async () => {
  const { page } = await openPage(await writeReport('keys', richRun()), 390, 'dark');
  await page.keyboard.press('Tab');
  const isFocused = (): Promise<unknown> =>
    page.evaluate("document.activeElement?.matches('details:has(.diff) > summary') === true");
  for (let tabs = 0; tabs < 10 && (await isFocused()) !== true; tabs++) await page.keyboard.press('Tab');
  expect(await isFocused()).toBe(true);
  expect(await page.evaluate("getComputedStyle(document.activeElement).outlineStyle !== 'none'")).toBe(true);
  const diff = page.locator('details:has(.diff)').first().locator('.diff');
  const states: boolean[] = [await diff.isVisible()];
  for (const key of ['Enter', 'Enter', 'Space', 'Space']) {
    await page.keyboard.press(key);
    states.push(await diff.isVisible());
  }
  expect(states).toEqual([false, true, false, true, false]);
  await page.keyboard.press('Enter');
  const metrics = metricsSchema.parse(await page.evaluate(measure));
  expect(metrics).toMatchObject({ pageWidth: 390, lowContrast: [], overflowing: [] });
  await page.close();
});
