import { checkPlatform } from '../../kube/host/platform.ts';
import { type Report, reports } from '../../kube/host/report.ts';
import { checkSysctlConf, parseSysctlConf } from '../../kube/host/sysctl-conf.ts';
import type { Diagnostic, Facts } from '../../lib/index.ts';
import { problemIf } from '../../lib/internal.ts';
import { checkCgroups, checkKernel, checkModules, checkNetworkKernel } from './kernel.ts';
import { checkCniConfigs, checkLeftovers, checkPackages } from './leftovers.ts';
import { checkFirewall } from './ports.ts';
import type { PreflightState } from './probe.ts';
import type { Results } from './results.ts';
import { checkEtcdDirectory, checkMounts, checkOverlayfs, listDirectories } from './storage.ts';
import type { PreflightVars } from './vars.ts';

/** Runs the checks for a host that has not joined yet. */
export function checkNewHost(facts: Facts, state: PreflightState, vars: PreflightVars): Results {
  // The mode of kube-proxy can change in a running cluster.
  if (!reports(state.report, 'new')) return vars.node ? { kernel: checkNetworkKernel(facts, vars) } : {};
  return {
    mounts: checkMounts(state.report, listDirectories(facts, vars)),
    firewall: checkFirewall(state, vars),
    ...(vars.node && checkNode(facts, state, vars)),
  };
}

function checkNode(facts: Facts, { report, platform }: PreflightState, vars: PreflightVars): Results {
  return {
    kernel: checkKernel(facts, report, vars),
    cgroups: checkCgroups(report, vars),
    modules: checkModules(facts, report),
    sysctls: checkSysctlConf(parseSysctlConf(report), vars.requirements.sysctls ?? {}),
    platform: checkPlatform(platform, vars.requirements),
    overlayfs: checkOverlayfs(report, vars),
    routing: checkRouting(report, vars),
    dns: checkResolver(report, vars),
    leftovers: [
      ...checkLeftovers(report),
      ...checkCniConfigs(report, vars),
      ...checkEtcdDirectory(report, vars),
      ...checkPackages(report, vars),
    ],
  };
}

/** The kernel looks up a route before kube-proxy's rules rewrite a Service address. IPVS assigns these addresses locally. */
const checkRouting = (report: Report, vars: PreflightVars): readonly Diagnostic[] =>
  problemIf(reports(report, 'no-route') && !['ipvs', 'none'].includes(vars.requirements.kubeProxyMode ?? ''), {
    message: `the host has no route for the service subnet ${vars.serviceSubnet}, so the network plugin could not reach the API`,
    fix: 'add a default route; on an isolated network, its gateway need not exist',
  });

const isLoopback = (address: string): boolean => /^(127\.|::1$|0\.0\.0\.0$)/.test(address);

/** CoreDNS forwards to these name servers. It exits if there is none, or if it finds that it asks itself. */
function checkResolver(report: Report, { requirements }: PreflightVars): readonly Diagnostic[] {
  const [file] = report('resolv-conf');
  const servers = report('pod-dns');
  const cause = servers.length === 0 ? 'no name server' : `only the local name server ${servers.join(', ')}`;
  return [
    ...problemIf(requirements.hasDnsUpstreams !== true && file !== undefined && servers.every(isLoopback), {
      message: `${file} has ${cause}, so CoreDNS would not start`,
      fix: 'set coredns.upstreams, or set kubeadm.kubelet.resolvConf to a file with a name server that is not a loopback address; without DNS, any unused address will do',
    }),
    ...problemIf(reports(report, 'localhost'), {
      message: 'the name localhost does not resolve',
      fix: 'add `127.0.0.1 localhost` to /etc/hosts, and `files` to the hosts line of /etc/nsswitch.conf',
    }),
  ];
}
