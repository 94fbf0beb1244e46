import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { OAuth2Server } from 'oauth2-mock-server';

export interface OidcIssuer {
  readonly url: string;
  /** The private CA of its TLS certificate. */
  readonly ca: string;
  /** Signs an ID token with these claims. */
  readonly token: (claims: object) => Promise<string>;
  readonly stop: () => Promise<void>;
}

/** Starts oauth2-mock-server with TLS at an address of this machine. It answers only while the event loop is free. */
export async function startOidcIssuer(address = '127.0.0.1'): Promise<OidcIssuer> {
  const dir = mkdtempSync(join(tmpdir(), 'konverge-issuer-'));
  const create = (name: string, more: string): void => {
    const args = `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN=${name} -keyout ${name}.key ${more}`;
    execFileSync('openssl', args.split(' '), { cwd: dir, stdio: 'pipe' });
  };
  create('ca', '-out ca.crt');
  create('server', `-out server.crt -CA ca.crt -CAkey ca.key -addext subjectAltName=IP:${address}`);
  const server = new OAuth2Server(join(dir, 'server.key'), join(dir, 'server.crt'));
  const ca = readFileSync(join(dir, 'ca.crt'), 'utf8');
  rmSync(dir, { recursive: true });
  await server.issuer.keys.generate('RS256');
  await server.start(0, address);
  const url = `https://${address}:${server.address().port}`;
  server.issuer.url = url;
  return {
    url,
    ca,
    token: (claims) =>
      server.issuer.buildToken({ scopesOrTransform: (_header, payload) => void Object.assign(payload, claims) }),
    stop: () => server.stop(),
  };
}
