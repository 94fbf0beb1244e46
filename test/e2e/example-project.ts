import { execFileSync } from 'node:child_process';
import { vi } from 'vitest';
import { labInventory, playbook, type SiteRun } from './site.ts';

/** Runs docs/examples/web-and-database on the lab. */

export const exampleHosts = ['mn02', 'mn03'] as const;
export const examplePlaybook = (name: string): string => `docs/examples/web-and-database/playbooks/${name}.ts`;
export const exampleInventory = labInventory('web-and-database');

export const runExample = (name: string, ...args: readonly string[]): SiteRun =>
  playbook(examplePlaybook(name), ...exampleInventory, ...args);

/** Puts a new key and certificate into the environment, and returns a line of the key. */
export function createCertificate(): string {
  const args = 'req -x509 -newkey ed25519 -nodes -subj /CN=www.example.com -keyout - -out -'.split(' ');
  const [key = '', certificate = ''] = execFileSync('openssl', args, { encoding: 'utf8', stdio: 'pipe' }).split(
    /(?=-----BEGIN CERTIFICATE)/,
  );
  vi.stubEnv('SITE_KEY', key);
  vi.stubEnv('SITE_CERTIFICATE', certificate);
  return key.split('\n')[1] ?? '';
}

export const fetchPage = (path: string): string => `curl -fsSk -H 'Host: www.example.com' https://127.0.0.1${path}`;
export const countReloads = (unit: string): string => `journalctl -q -u ${unit} -t systemd | grep -c Reloaded || :`;
