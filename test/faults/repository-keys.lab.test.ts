/* evidence
needs: default cluster
keepsDefaultCluster: true
covers: [lib/resources/packages, roles/kube-packages]
proves:
  Renewal of repository keys: cluster with stubs
*/

import { execFileSync } from 'node:child_process';
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { changed, site, ssh } from '../e2e/site.ts';
import { artefactPath } from '../lab/artefact.ts';
import { signingKey } from '../lab/artefacts.ts';

/** A worker holds an expired copy of the repository's key; the mirror serves the same key without an expiry date. */

const keyFile = '/etc/apt/keyrings/kubernetes.asc';
const home = mkdtempSync(join(tmpdir(), 'konverge-key-'));
const gpg = (...args: readonly string[]): string =>
  execFileSync('gpg', ['--homedir', home, '--batch', '--quiet', '--passphrase', '', ...args], { encoding: 'utf8' });
const onWorker = (...args: readonly string[]) => site('--limit', 'wn01', '--skip-tags', 'verify', ...args);

let expired: string;

beforeAll(async () => {
  cpSync(join(artefactPath(signingKey), 'gnupg'), home, { recursive: true });
  const fingerprint = /^fpr:+(\w+):/m.exec(gpg('--with-colons', '--list-keys'))?.[1] ?? '';
  gpg('--quick-set-expire', fingerprint, 'seconds=1');
  await sleep(2000);
  expired = gpg('--armor', '--export', fingerprint).trim();
  ssh('wn01', `cat > ${keyFile}`, `${expired}\n`);
});

afterAll(() => {
  execFileSync('gpgconf', ['--homedir', home, '--kill', 'all']);
  rmSync(home, { recursive: true });
});

it('apt rejects the repository while the key is expired', () => {
  expect(ssh('wn01', 'apt-get update 2>&1 || :')).toContain('EXPKEYSIG');
});

it('a key with a different fingerprint is refused, and the host keeps its key', () => {
  gpg('--quick-generate-key', 'other <other@konverge.invalid>', 'ed25519', 'sign', 'never');
  ssh('wn01', 'cat > /run/other.asc', gpg('--armor', '--export', 'other@konverge.invalid'));
  const run = onWorker('-e', 'kubernetesKeyUrl=file:///run/other.asc');
  expect(run.code).toBe(2);
  expect(run.failures[0]?.error.message).toContain('has a different fingerprint');
  expect(ssh('wn01', `cat ${keyFile}`)).toBe(expired);
});

it('--check lists the renewal, site makes it, and a second run changes nothing', () => {
  const renewal = ['wn01 kube-packages packageRepo kubernetes'];
  expect(changed(onWorker('--check'))).toEqual(renewal);
  expect(ssh('wn01', `cat ${keyFile}`)).toBe(expired);
  const run = onWorker();
  expect(run).toMatchObject({ code: 0, failures: [] });
  expect(changed(run)).toEqual(renewal);
  expect(ssh('wn01', 'apt-get update 2>&1')).not.toContain('EXPKEYSIG');
  expect(changed(onWorker())).toEqual([]);
});
