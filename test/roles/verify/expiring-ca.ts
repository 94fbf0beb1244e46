import { execFileSync } from 'node:child_process';

/** Expires in one day. */
export const caPem = execFileSync(
  'openssl',
  ['req', '-x509', '-newkey', 'rsa:2048', '-nodes', '-keyout', '/dev/null', '-subj', '/CN=kubernetes', '-days', '1'],
  { stdio: ['ignore', 'pipe', 'ignore'] },
).toString();
