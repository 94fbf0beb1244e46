import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Browser, chromium } from 'playwright-core';
import { installPackages } from '../../../image/install-packages.ts';
import { chromiumPackages } from '../../../support/machine-setup.ts';

const executable = '/usr/bin/chromium';

/** Installs Chromium if it is missing, or throws with the command to install it. */
export function prepareChromium(): void {
  if (!existsSync(executable)) installPackages(chromiumPackages);
}

export interface OpenBrowser {
  readonly browser: Browser;
  close(): Promise<void>;
}

/** Starts headless Chromium with background networking disabled and a temporary home directory. */
export async function openBrowser(): Promise<OpenBrowser> {
  const home = mkdtempSync(join(tmpdir(), 'konverge-chromium-'));
  const offline = ['--disable-background-networking', '--disable-component-update', '--disable-sync', '--disable-quic'];
  const browser = await chromium.launch({
    executablePath: executable,
    args: ['--no-sandbox', '--disable-gpu', '--no-first-run', ...offline],
    env: { ...process.env, HOME: home, XDG_CONFIG_HOME: home, XDG_CACHE_HOME: home },
  });
  return {
    browser,
    close: async () => {
      await browser.close();
      rmSync(home, { recursive: true, force: true });
    },
  };
}
