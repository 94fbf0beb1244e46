import { type AnyResource, absent, block, blockAbsent, type Context, file } from '../../lib/index.ts';
import type { Proxy } from './vars.ts';

/** Packages and downloads go through the proxy; where there is none, what was configured for one is gone. */
export function proxyResources(
  { facts, inventory }: Pick<Context, 'facts' | 'inventory'>,
  proxy: Proxy | undefined,
): readonly AnyResource[] {
  const isDebian = facts.os.family === 'debian';
  const apt = '/etc/apt/apt.conf.d/80konverge-proxy';
  if (proxy === undefined) {
    return [blockAbsent('/root/.curlrc', name), isDebian ? absent(apt) : blockAbsent('/etc/dnf/dnf.conf', name)];
  }
  // Of older versions, curl knows no networks.
  const except = [...new Set([...proxy.except, ...inventory.map(({ address }) => address)])];
  const curl = `proxy = "${proxy.https}"\nnoproxy = "${except.join(',')}"`;
  return [
    block('/root/.curlrc', { name, content: curl, create: true, mode: 0o600 }),
    isDebian
      ? file(apt, { content: aptText(proxy) })
      : block('/etc/dnf/dnf.conf', { name, content: `proxy=${proxy.https}` }),
  ];
}

const name = 'proxy';

/** apt.conf(5): exceptions are single hosts. */
function aptText({ http, https, except }: Proxy): string {
  const hosts = except.filter((each) => !/^\.|\/|\*/.test(each));
  const lines = (scheme: string, proxy: string): readonly string[] => [
    `Acquire::${scheme}::Proxy "${proxy}";`,
    ...hosts.map((host) => `Acquire::${scheme}::Proxy::${host} "DIRECT";`),
  ];
  return [
    '// Kept by konverge; changes made here are undone.',
    ...lines('http', http),
    ...lines('https', https),
    '',
  ].join('\n');
}
