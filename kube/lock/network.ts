// How programs on the controller reach upstream.

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { rootCertificates } from 'node:tls';
import { tryReadFile } from '../../lib/core/paths.ts';
import { lines, type Script, sh } from '../../lib/script/sh.ts';

export interface NetworkSettings {
  readonly proxy?: { readonly http: string; readonly https: string; readonly except: readonly string[] } | undefined;
  /** CA certificates in PEM format, in addition to those of this machine. */
  readonly trustedCAs?: string | undefined;
}

/** The environment of a series of downloads. */
export interface Network {
  /** A directory for temporary files. */
  readonly workDir: string;
  /** Exports the proxy and the CAs for curl, git and Go programs. */
  readonly exports: Script;
}

export const openNetwork = ({ proxy, trustedCAs }: NetworkSettings, workDir: string): Network => ({
  workDir,
  exports: lines(proxyExports(proxy), trustedCAs === undefined ? sh`` : caExports(trustedCAs, workDir)),
});

const proxyVariables = ['http_proxy', 'https_proxy', 'HTTPS_PROXY', 'all_proxy', 'ALL_PROXY'];

/** The environment takes precedence, even if it is empty, because the controller may be in another network than the hosts. */
function proxyExports(proxy: NetworkSettings['proxy']): Script {
  if (proxy === undefined || proxyVariables.some((name) => process.env[name] !== undefined)) return sh``;
  const except = [...proxy.except, process.env['no_proxy'] ?? process.env['NO_PROXY'] ?? ''].filter(Boolean).join(',');
  return sh`export http_proxy=${proxy.http} https_proxy=${proxy.https} no_proxy=${except} NO_PROXY=${except}`;
}

const systemCaFiles = ['/etc/ssl/certs/ca-certificates.crt', '/etc/pki/tls/certs/ca-bundle.crt', '/etc/ssl/cert.pem'];

/** These variables replace the system's CAs, so the file repeats them. */
function caExports(trustedCAs: string, workDir: string): Script {
  const candidates = [process.env['CURL_CA_BUNDLE'], process.env['SSL_CERT_FILE'], ...systemCaFiles];
  const system = candidates.map((path) => tryReadFile(path ?? '')).find((content) => content !== undefined);
  const file = join(workDir, 'ca.pem');
  writeFileSync(file, `${system?.toString('utf8') ?? rootCertificates.join('\n')}\n${trustedCAs}\n`);
  return sh`export CURL_CA_BUNDLE=${file} SSL_CERT_FILE=${file} GIT_SSL_CAINFO=${file}`;
}
