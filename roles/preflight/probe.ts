import { hasJoined } from '../../kube/drift/node-state.ts';
import { memberMarker } from '../../kube/etcd/external/paths.ts';
import { type PlatformState, platformProbe } from '../../kube/host/platform.ts';
import { printProtections } from '../../kube/host/protections.ts';
import { parseReport, type Report } from '../../kube/host/report.ts';
import { isClusterDevice } from '../../kube/network/devices.ts';
import { subnetsScript } from '../../kube/network/subnets.ts';
import { adminConf, apiServerCertFile, initMarker, kubeletClientFile, kubeletConf } from '../../kube/paths.ts';
import { lines, type Probe, type Script, sh } from '../../lib/index.ts';
import { named } from '../../lib/internal.ts';
import { printSecurityModules } from './host-notes.ts';
import { hostScript, type InstallQuery, nodeScript } from './install-probe.ts';
import { printOtherFirewall } from './other-firewall.ts';
import { printOnlineCpus } from './reservations.ts';
import { auditLogScript } from './storage.ts';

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
  /** All lines of the probe, for the checks of a new host. */
  readonly report: Report;
  readonly platform: PlatformState;
  readonly listeners: readonly Listener[];
  readonly routes: readonly Route[];
  /** The name servers in resolv.conf(5) and, on a new host, those behind systemd-resolved. */
  readonly dns: readonly string[];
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

/** Reads the preflight state. `vip` is pinged once, which takes a second if the address is unused. */
export function preflightProbe(
  vip: string | undefined,
  query?: InstallQuery,
  auditDirectory?: string,
): Probe<PreflightState> {
  return {
    script: named(
      'preflight',
      lines(
        common,
        joinedEndpoint,
        ...(query === undefined ? [] : [newHost(query), anyHost(query)]),
        ...(auditDirectory === undefined ? [] : [auditLogScript(auditDirectory)]),
        vip === undefined ? sh`` : ping(vip),
        sh`exit 0`,
      ),
    ),
    parse: (out) => parsePreflightState(out.toString()),
  };
}

/** Prefers dpkg for the version of a packaged kubelet, because starting the kubelet takes longer than the rest of the probe. */
const kubeletVersion = sh`package=$(dpkg-query -W -f '\${db:Status-Status} \${source:Upstream-Version}' kubelet 2>/dev/null)
case $(command -v kubelet):$package in
  '/usr/bin/kubelet:installed '*) echo "kubelet \${package#* }" ;;
  *) kubelet --version 2>/dev/null | sed 's/^Kubernetes v/kubelet /' ;;
esac`;

/** Prints the kubelet's client certificate, without its key, as `cert` lines. It starts no process. */
export const printKubeletCertificate: Script = sh`inside=
while IFS= read -r line; do
  case $line in '-----BEGIN CERT'*) inside=1 ;; esac
  [ -z "$inside" ] || printf 'cert %s\n' "$line"
  case $line in '-----END '*) inside= ;; esac
done 2>/dev/null <${kubeletClientFile}`;

/** Runs on every host in every run, so it starts as few processes as it can. */
const common = sh`
for tool in ip ss; do command -v "$tool" >/dev/null || printf 'missing %s\n' "$tool"; done
echo 'begin listen'; ss -Hltnup 2>/dev/null; echo end
echo 'begin route'; ip -o -4 route show 2>/dev/null; echo end
if [ -r /etc/resolv.conf ]; then
  while read -r word value || [ "$word" ]; do [ "$word" != nameserver ] || printf 'dns %s\n' "$value"; done </etc/resolv.conf
fi
if [ "\${HTTPS_PROXY-}\${https_proxy-}" ]; then printf 'proxy %s\n' "\${NO_PROXY:-\${no_proxy-}}"; fi
if ${hasJoined}; then
  echo 'joined yes'
  [ ! -e /sys/class/net/kube-ipvs0 ] || echo 'ipvs yes'
  ${kubeletVersion}
  ${subnetsScript}
  ${printKubeletCertificate}
fi`;

/** The parts for new and joined hosts that depend on the vars. */
const anyHost = ({ node, managesFirewall, reserved, undecided, eviction = [] }: InstallQuery): Script =>
  lines(
    ...(managesFirewall === true ? [printOtherFirewall] : []),
    ...(undecided === undefined ? [] : [printProtections]),
    ...(node ? [printSecurityModules] : []),
    ...(reserved === undefined ? [] : [printOnlineCpus]),
    ...(eviction.length === 0 ? [] : [spaceIfJoined([...new Set(eviction.map(({ path }) => path))])]),
  );

/** A new host reports the space of all its directories. */
const spaceIfJoined = (paths: readonly string[]): Script => sh`if ${hasJoined}; then ${freeSpace(paths)}; fi`;

/** Runs only on a host that is not a member yet. A host that is neither a Node nor an etcd member only reports its space. */
const newHost = (query: InstallQuery): Script => sh`
if ! ${query.node ? hasJoined : sh`[ -e ${memberMarker} ]`}; then
${freeSpace(query.directories)}
${query.node || query.etcdDataDir !== undefined ? hostScript(query) : sh``}
${query.node ? nodeScript(query) : sh``}
fi`;

const freeSpace = (paths: readonly string[]): Script => sh`
set --
for path in ${paths}; do
  while [ ! -d "$path" ]; do path=\${path%/*}; path=\${path:-/}; done
  set -- "$@" "$path"
done
df -Pk "$@" | {
  read -r head
  for path in ${paths}; do if IFS= read -r line; then printf 'free %s %s\n' "$path" "$line"; fi; done
}`;

/** Prints whether the VIP answers a ping within one second. */
export const ping = (vip: string): Script => sh`
if command -v ping >/dev/null; then
  if ping -c 1 -W 1 ${vip} >/dev/null 2>&1; then echo 'vip yes'; else echo 'vip no'; fi
fi`;

export function parsePreflightState(out: string): PreflightState {
  const report = parseReport(out);
  const [vip] = report('vip');
  return {
    report,
    platform: platformProbe.parse(Buffer.from(out)),
    listeners: report('listen').flatMap(parseListener),
    routes: report('route').flatMap(parseRoute),
    dns: [...new Set([...report('dns').map((line) => line.trim()), ...report('pod-dns')])],
    free: report('free').flatMap(parseFree),
    missing: report('missing'),
    joined: report('joined').length > 0,
    kubelet: report('kubelet')[0],
    certificate: report('cert').join('\n') || undefined,
    noProxy: report('proxy')[0],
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
    /^((?:blackhole|unreachable|local|broadcast|multicast|unicast) )?([0-9a-f]*[.:][0-9a-f.:]*(?:\/\d+)?) /.exec(
      line,
    ) ?? [];
  if (to === undefined || type === 'blackhole ' || / proto (bird|80) /.test(`${line} `)) return [];
  const via = / dev (\S+)/.exec(line)?.[1] ?? 'no device';
  return isClusterDevice(via) ? [] : [{ to: to.includes('/') ? to : `${to}/${to.includes(':') ? 128 : 32}`, via }];
}

function parseFree(line: string): readonly PreflightState['free'][number][] {
  // df -P: file system, size, used, available, capacity, mount point
  const [, path, kib] = /^(\S+) .+?\s\d+\s+\d+\s+(\d+)\s+\d+%\s/.exec(line) ?? [];
  return path === undefined ? [] : [{ path, mib: Math.floor(Number(kib) / 1024) }];
}

/**
 * Prints the endpoint that a Node has joined, without starting a process. The kubelet of a control-plane node may use the
 * local API server, so admin.conf is read there.
 */
export const joinedEndpoint = sh`
if [ -e ${kubeletConf} ] && [ ! -e ${initMarker} ]; then
  conf=${kubeletConf}
  if [ -e /etc/kubernetes/manifests/kube-apiserver.yaml ] || [ -e ${apiServerCertFile} ]; then conf=${adminConf}; fi
  [ ! -r "$conf" ] || while read -r key value; do
    [ "$key" != server: ] || { printf 'endpoint %s\n' "$value"; break; }
  done <"$conf"
fi`;
