import { type Probe, type Script, sh } from '../../lib/index.ts';
import { defaultEtcdDataDir, kubeletClientFile } from '../../lib/kubernetes/internal.ts';

/** A listening socket. */
export interface Listener {
  /** `tcp` or `udp`. */
  readonly protocol: string;
  readonly address: string;
  readonly port: number;
  /** The process names, truncated to 15 characters by the kernel. Empty if they are unknown. */
  readonly owners: readonly string[];
}

export interface Route {
  /** The destination, such as `10.0.0.0/8`. A single address has /32. */
  readonly to: string;
  readonly via: string;
}

/** The host state that preflight needs in addition to the facts. */
export interface PreflightState {
  readonly listeners: readonly Listener[];
  readonly routes: readonly Route[];
  /** The name servers in resolv.conf(5). */
  readonly dns: readonly string[];
  readonly swaps: readonly string[];
  /** The free space of each data directory, in MiB. */
  readonly free: readonly { readonly path: string; readonly mib: number }[];
  /** Whether the kubelet has credentials for a cluster. */
  readonly joined: boolean;
  /** The kubelet version, on a joined node. */
  readonly kubelet: string | undefined;
  /** The kubelet's client certificate in PEM format. */
  readonly certificate: string | undefined;
  /** The value of no_proxy, or undefined if no HTTPS proxy is set. */
  readonly noProxy: string | undefined;
  /** The required commands that are not installed. */
  readonly missing: readonly string[];
  /** Whether the VIP answers a ping. Undefined if it was not pinged, or if ping is not installed. */
  readonly vipAnswers: boolean | undefined;
}

/** The directories that need the most space on each kind of host. */
const folders = { node: ['/var/lib/containerd', '/var/lib/kubelet'], etcd: [defaultEtcdDataDir] };

/** Reads the preflight state. `vip` is pinged once, which takes a second if the address is unused. */
export function preflightProbe(vip: string | undefined, kind: keyof typeof folders = 'node'): Probe<PreflightState> {
  return { script: script(vip, folders[kind]), parse: (out) => parsePreflightState(out.toString()) };
}

/** Prefers dpkg for the version of a packaged kubelet, because starting the kubelet takes longer than the rest of the probe. */
const kubeletVersion = sh`package=$(dpkg-query -W -f '\${db:Status-Status} \${source:Upstream-Version}' kubelet 2>/dev/null)
case $(command -v kubelet):$package in
  '/usr/bin/kubelet:installed '*) echo "kubelet \${package#* }" ;;
  *) kubelet --version 2>/dev/null | sed 's/^Kubernetes v/kubelet /' ;;
esac`;

const script = (vip: string | undefined, paths: readonly string[]): Script => sh`
for tool in ip ss; do command -v "$tool" >/dev/null || printf 'missing %s\n' "$tool"; done
ss -Hltnup 2>/dev/null | sed 's/^/listen /'
ip -o -4 route show 2>/dev/null | sed 's/^/route /'
if [ -r /etc/resolv.conf ]; then
  while read -r word value || [ "$word" ]; do [ "$word" != nameserver ] || printf 'dns %s\n' "$value"; done </etc/resolv.conf
fi
{ read -r head; while read -r swap; do printf 'swap %s\n' "$swap"; done; } 2>/dev/null </proc/swaps
set --
for path in ${paths}; do
  while [ ! -d "$path" ]; do path=\${path%/*}; path=\${path:-/}; done
  set -- "$@" "$path"
done
df -Pk "$@" | {
  read -r head
  for path in ${paths}; do if IFS= read -r line; then printf 'free %s %s\n' "$path" "$line"; fi; done
}
if [ "\${HTTPS_PROXY-}\${https_proxy-}" ]; then printf 'proxy %s\n' "\${NO_PROXY:-\${no_proxy-}}"; fi
if [ -e /etc/kubernetes/kubelet.conf ]; then
  echo 'joined yes'
  ${kubeletVersion}
  sed -n '/^-----BEGIN CERT/,/^-----END CERT/s/^/cert /p' ${kubeletClientFile} 2>/dev/null
fi
${vip === undefined ? sh`` : ping(vip)}
exit 0`;

/** Prints whether the VIP answers a ping within one second. */
export const ping = (vip: string): Script => sh`
if command -v ping >/dev/null; then
  if ping -c 1 -W 1 ${vip} >/dev/null 2>&1; then echo 'vip yes'; else echo 'vip no'; fi
fi`;

export function parsePreflightState(out: string): PreflightState {
  const lines = out.split('\n');
  const getValues = (key: string): readonly string[] =>
    lines.filter((line) => line.startsWith(`${key} `)).map((line) => line.slice(key.length + 1));
  const [vip] = getValues('vip');
  return {
    listeners: getValues('listen').flatMap(parseListener),
    routes: getValues('route').flatMap(parseRoute),
    dns: getValues('dns').map((line) => line.trim()),
    swaps: getValues('swap').map((line) => line.replace(/\s.*$/, '')),
    free: getValues('free').flatMap(parseFree),
    missing: getValues('missing'),
    joined: getValues('joined').length > 0,
    kubelet: getValues('kubelet')[0],
    certificate: getValues('cert').join('\n') || undefined,
    noProxy: getValues('proxy')[0],
    vipAnswers: vip === undefined ? undefined : vip === 'yes',
  };
}

/** Parses a line of `ss -Hltnup`: `tcp LISTEN 0 4096 127.0.0.1:10248 0.0.0.0:* users:(("kubelet",pid=1,fd=11))`. */
function parseListener(line: string): readonly Listener[] {
  const [, protocol, address, port] = /^(\w+)\s+\w+\s+\d+\s+\d+\s+(\S+):(\d+)\s/.exec(`${line} `) ?? [];
  if (protocol === undefined || address === undefined) return [];
  const owners = [...line.matchAll(/\("([^"]+)",pid=/g)].flatMap(([, name]) => name ?? []);
  return [{ protocol, address, port: Number(port), owners: [...new Set(owners)] }];
}

/** Parses a route. Routes created by a running cluster are skipped, because they are expected to be in the pod subnet. */
function parseRoute(line: string): readonly Route[] {
  const [, type, to] =
    /^((?:blackhole|unreachable|local|broadcast|multicast|unicast) )?([0-9.]+(?:\/\d+)?) /.exec(line) ?? [];
  if (to === undefined || type === 'blackhole ' || / proto (bird|80) /.test(`${line} `)) return [];
  const via = / dev (\S+)/.exec(line)?.[1] ?? 'no device';
  return clusterDevice.test(via) ? [] : [{ to: to.includes('/') ? to : `${to}/32`, via }];
}

/** Matches the interfaces that network plugins and container runtimes create. */
const clusterDevice = /^(cali|tunl|vxlan|wireguard|wg-v6|flannel|cni|cilium|lxc|kube-ipvs|veth|nodelocaldns)/;

function parseFree(line: string): readonly PreflightState['free'][number][] {
  // df -P: file system, size, used, available, capacity, mount point
  const [, path, kib] = /^(\S+) .+?\s\d+\s+\d+\s+(\d+)\s+\d+%\s/.exec(line) ?? [];
  return path === undefined ? [] : [{ path, mib: Math.floor(Number(kib) / 1024) }];
}
