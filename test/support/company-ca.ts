import { execFileSync } from 'node:child_process';
import { generateKeyPairSync } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

export interface Issued {
  /** The certificate, followed by those of its issuers. */
  readonly certificate: string;
  readonly key: string;
}

/** Issues a CA with openssl. Without `issuer` it is a root. */
export function issueCa(
  name: string,
  issuer?: Issued,
  {
    days = 1000,
    extensions = ['basicConstraints=critical,CA:true'],
    pair = generateKeyPairSync('ec', { namedCurve: 'P-256' }),
  } = {},
): Issued {
  const cwd = mkdtempSync(join(tmpdir(), 'konverge-ca-'));
  const key = pair.privateKey.export({ type: 'pkcs8', format: 'pem' });
  try {
    writeFileSync(join(cwd, 'key'), key);
    writeFileSync(join(cwd, 'issuer'), `${issuer?.certificate}${issuer?.key}`);
    const args = ['req', '-x509', '-config', '/dev/null', '-key', 'key', '-subj', `/CN=${name}`, '-days', `${days}`];
    const more = [...(issuer ? ['-CA', 'issuer'] : []), ...extensions.flatMap((text) => ['-addext', text])];
    return {
      certificate:
        execFileSync('openssl', [...args, ...more], { cwd, encoding: 'utf8', stdio: 'pipe' }) +
        (issuer?.certificate ?? ''),
      key,
    };
  } finally {
    rmSync(cwd, { recursive: true });
  }
}
