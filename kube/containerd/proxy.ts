import { type AnyResource, file } from '../../lib/index.ts';
import { hasUrlCredentials, protectUrlCredentials, rootFile } from '../../lib/internal.ts';
import type { Proxy } from '../host/proxy.ts';

export const proxyFile = '/etc/containerd/proxy.env';

interface ProxyEnvironment {
  readonly unitLines: readonly string[];
  readonly files: readonly AnyResource[];
}

/**
 * Passes the proxy to a service (systemd.exec(5)). Every user can read `Environment=` with `systemctl show`, so URLs
 * with credentials go into a file that only root can read. The schema rules out quotes, backslashes and whitespace.
 */
export function proxyEnvironment(proxy: Proxy | undefined, path = proxyFile): ProxyEnvironment {
  if (proxy === undefined) return { unitLines: [], files: [] };
  const { http, https, except } = proxy;
  const noProxy = `Environment="NO_PROXY=${except.join(',')}"`;
  if (![http, https].some(hasUrlCredentials)) {
    const urls = `Environment="HTTP_PROXY=${http}" "HTTPS_PROXY=${https}"`.replaceAll('%', '%%');
    return { unitLines: [urls, noProxy], files: [] };
  }
  return {
    unitLines: [`EnvironmentFile=${path}`, noProxy],
    files: [file(path, { ...rootFile, ...protectUrlCredentials(`HTTP_PROXY='${http}'\nHTTPS_PROXY='${https}'\n`) })],
  };
}
