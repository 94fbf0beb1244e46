import { openBrowser } from '../../test/lib/report/browser/chromium.ts';

/** Returns a screenshot of the whole HTML page. An SVG would need `foreignObject`, which only browsers draw. */
export async function drawPage(html: string): Promise<Buffer> {
  const chromium = await openBrowser();
  try {
    const page = await chromium.browser.newPage({ viewport: { width: 900, height: 100 } });
    await page.setContent(html);
    return await page.screenshot({ type: 'png', fullPage: true });
  } finally {
    await chromium.close();
  }
}
