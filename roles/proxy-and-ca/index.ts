import { z } from 'zod';
import { listPortExceptions, type Proxy, proxySchema } from '../../kube/host/proxy.ts';
import {
  type AnyResource,
  absent,
  block,
  blockAbsent,
  type Context,
  command,
  defineRole,
  file,
  sh,
} from '../../lib/index.ts';
import { hasUrlCredentials, protectUrlCredentials, rootFile } from '../../lib/internal.ts';
import { proxiedRepositories } from './repositories.ts';

const proxyAndCaVars = z.strictObject({
  proxy: proxySchema.optional().describe('HTTP proxy for packages and downloads; containerd is configured separately'),
  trustedCAs: z.string().optional().describe('CA certificates (PEM) to trust in addition to those of the distribution'),
});

/**
 * Configures an HTTP proxy and additional trusted CAs for package installs and downloads. It sets no environment
 * variables, because kubectl and kubeadm would then send API requests to the proxy.
 */
export const proxyAndCa = defineRole({
  name: 'proxy-and-ca',
  vars: proxyAndCaVars,
  async run(context, { proxy, trustedCAs }) {
    // Without its port, the entry would also exempt the host's other services, which only the user can decide.
    for (const { entry, target } of listPortExceptions(proxy?.except ?? [])) {
      context.note(
        `apt, dnf and curl ignore the exception ${entry}, because it has a port; if they need it, add ${target} to proxy.except`,
        { id: 'proxy-exception-port' },
      );
    }

    await context.ensure(...trustStoreResources(context, trustedCAs), ...proxyResources(context, proxy));
  },
});

const trustStores = {
  debian: {
    folder: '/usr/local/share/ca-certificates',
    update: 'update-ca-certificates',
    caBundle: '/etc/ssl/certs/ca-certificates.crt',
  },
  rhel: {
    folder: '/etc/pki/ca-trust/source/anchors',
    update: 'update-ca-trust',
    caBundle: '/etc/pki/tls/certs/ca-bundle.crt',
  },
} as const;

/**
 * Adds the PEM certificates to the system trust store as one file, or removes that file. See update-ca-certificates(8)
 * and update-ca-trust(8).
 */
function trustStoreResources({ facts }: Context, trustedCAs: string | undefined): readonly AnyResource[] {
  const { folder, update, caBundle } = trustStores[facts.os.family];
  const path = `${folder}/konverge.crt`;
  // In a reproducibly built image, all files have the same modification time.
  const isUnmodified = sh`{ [ -e ${caBundle} ] && [ ! -e ${path} ] && [ ! ${folder} -nt ${caBundle} ]; }`;
  return [
    trustedCAs === undefined ? absent(path) : file(path, { ...rootFile, content: `${trustedCAs.trim()}\n` }),
    command('system trust store', {
      changes: [{ path: `run ${update}` }],
      // Adding, replacing or removing a file makes the directory newer than the CA bundle.
      unless: sh`[ ! -d ${folder} ] || [ ${caBundle} -nt ${folder} ] || ${isUnmodified}`,
      run: sh`${update} >/dev/null && touch ${caBundle}`,
    }),
  ];
}

/** Configures the proxy for the package manager and curl, or removes that configuration if `proxy` is undefined. */
function proxyResources({ facts, inventory }: Context, proxy: Proxy | undefined): readonly AnyResource[] {
  const isDebian = facts.os.family === 'debian';
  const apt = '/etc/apt/apt.conf.d/80konverge-proxy';
  if (proxy === undefined) {
    return [
      blockAbsent('/root/.curlrc', blockName),
      isDebian ? absent(apt) : blockAbsent('/etc/dnf/dnf.conf', blockName),
    ];
  }
  // List each host's address, because older versions of curl do not support CIDR ranges in noproxy.
  const hosts = inventory.flatMap(({ address, ipv6Address, dnsName }) =>
    [address, ipv6Address ?? [], dnsName ?? []].flat(),
  );
  const except = [...new Set([...proxy.except, ...hosts])];
  const curl = `proxy = "${proxy.https}"\nnoproxy = "${except.join(',')}"`;
  // dnf has no drop-in directory for its main section.
  const dnfMode = hasUrlCredentials(proxy.https) ? { mode: 0o600 } : {};
  return [
    block('/root/.curlrc', { name: blockName, content: curl, create: true, mode: 0o600 }),
    isDebian
      ? file(apt, { ...rootFile, ...protectUrlCredentials(renderAptConfig(proxy)) })
      : block('/etc/dnf/dnf.conf', { name: blockName, content: `proxy=${proxy.https}`, ...dnfMode }),
    proxiedRepositories(facts.os.family, proxy.except),
  ];
}

const blockName = 'proxy';

/** apt.conf(5) supports exceptions only for single hosts. */
function renderAptConfig({ http, https, except }: Proxy): string {
  const hosts = except.filter((entry) => !/^\.|\/|\*/.test(entry));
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
