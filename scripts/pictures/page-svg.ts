import { openBrowser } from '../../test/lib/report/browser/chromium.ts';

const width = 900;

/** Returns an SVG document that embeds the HTML page. Chromium measures the page and converts it to XHTML. */
export async function drawPage(html: string): Promise<string> {
  const chromium = await openBrowser();
  try {
    const page = await chromium.browser.newPage({ viewport: { width, height: 100 } });
    await page.setContent(html);
    const height = Number(await page.evaluate('document.documentElement.scrollHeight'));
    const xhtml = String(await page.evaluate('new XMLSerializer().serializeToString(document.documentElement)'));
    return `<svg xmlns="http://www.w3.org/2000/svg" width="${width}" height="${height}" viewBox="0 0 ${width} ${height}" style="background: var(--page)">
<foreignObject width="100%" height="100%">${xhtml}</foreignObject>
</svg>
`;
  } finally {
    await chromium.close();
  }
}
