import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Browser, chromium } from 'playwright-core';

const executable = '/usr/bin/chromium';

// Without a font, Chromium would draw and measure placeholder boxes.
const packages = ['chromium', 'fonts-dejavu-core'];
const install = `
set -eu
[ ! -x ${executable} ] || exit 0
export DEBIAN_FRONTEND=noninteractive
apt-get install -y --no-install-recommends ${packages.join(' ')} ||
  { apt-get update; apt-get install -y --no-install-recommends ${packages.join(' ')}; }
`;

/** Installs Chromium if it is missing, or throws with the command to install it. */
export function prepareChromium(): void {
  if (existsSync(executable)) return;
  const fix = `as root: apt-get install --no-install-recommends ${packages.join(' ')}`;
  if (process.getuid?.() !== 0) throw new Error(`the test of the HTML report needs ${executable}; ${fix}`);
  const run = spawnSync('flock', [join(tmpdir(), 'konverge-chromium.lock'), 'sh', '-c', install], { encoding: 'utf8' });
  if (run.status !== 0) throw new Error(`Chromium could not be installed; ${fix}\n${run.stderr}`);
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
