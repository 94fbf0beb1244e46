import { reports } from '../../kube/host/report.ts';
import { ufwConflict } from '../../kube/host/ufw.ts';
import { includesTcpPort, type Port } from '../../kube/ports.ts';
import type { Diagnostic } from '../../lib/index.ts';
import { problemIf } from '../../lib/internal.ts';
import type { Listener, PreflightState } from './probe.ts';
import type { Verdict } from './results.ts';
import type { PreflightVars } from './vars.ts';

/** The kernel truncates process names to 15 characters, as in `kube-controller`. */
const nameLimit = 15;

const otherProcessNames: Readonly<Record<string, string>> = {
  // Since Calico 3.33, these are one program.
  'calico-node': 'calico',
  'calico-typha': 'calico',
  // With dual stack, Calico runs a second BIRD for IPv6 on the same port.
  bird: 'bird6',
};

const isNamed = (name: string, owner: string): boolean =>
  name === owner.slice(0, nameLimit) || name === otherProcessNames[owner];

/** Whether the cluster's own `owner` can be running. On a new host, a process of that name belongs to somebody else. */
function mayBeRunning(owner: string, { report }: PreflightState): boolean {
  // A bundle is served before the cluster is installed.
  if (!reports(report, 'new') || owner === 'nginx') return true;
  const own = report('own');
  return own.includes(owner) || (owner !== 'haproxy' && own.includes('kubeadm'));
}

/** konverge knows the process names of these programs. Those in the images of plugins and add-ons can change. */
const knownOwners: ReadonlySet<string | undefined> = new Set([
  'haproxy',
  'nginx',
  'etcd',
  'kubelet',
  'kube-apiserver',
  'kube-controller-manager',
  'kube-scheduler',
]);

/** Checks that no other process listens on a port that the cluster needs. */
export function checkPorts(state: PreflightState, vars: PreflightVars): Verdict {
  // Skip ranges: a NodePort needs no socket, so a listener there conflicts only once a Service uses its port. chrony
  // replaces other NTP servers.
  const single = vars.ports.filter(({ what, owner }) => !what.includes('-') && owner !== 'chronyd');
  // On a joined node, the unexpected process may belong to a pod that konverge has installed.
  const isUncertain = ({ owner }: Port): boolean => state.joined && !knownOwners.has(owner);
  const check = (port: Port): readonly Diagnostic[] => checkPort(port, single, state);
  const uncertain = single.filter(isUncertain).flatMap(check);
  return {
    problems: single.filter((port) => !isUncertain(port)).flatMap(check),
    notes: uncertain.map(({ message }) => message),
  };
}

function checkPort(needed: Port, all: readonly Port[], state: PreflightState): readonly Diagnostic[] {
  const { what, owner = 'the network plugin' } = needed;
  // haproxy and the API server can share a port.
  const sharers = all.flatMap((port) => (port !== needed && port.what === what ? (port.owner ?? []) : []));
  if (isSharedWithApiServer(needed, state)) sharers.push('haproxy');
  const isSharer = (name: string): boolean =>
    sharers.some((other) => isNamed(name, other) && mayBeRunning(other, state));
  const others = [...new Set(findOtherListeners(needed, state))].filter((name) => !isSharer(name));
  const names = others.join(', ');
  const isNamesake = others.some((name) => isNamed(name, owner));
  return problemIf(others.length > 0, {
    message: isNamesake
      ? `port ${what.split('/')[0]} is in use by ${names}, which konverge did not install`
      : `port ${what.split('/')[0]} is in use by ${names}, but ${owner} needs it`,
    fix: `stop ${names} or move it to another port`,
  });
}

/** An API server that listens already can have shared its port only with the haproxy of the previous endpoint mode. */
const isSharedWithApiServer = ({ what, owner }: Port, { listeners }: PreflightState): boolean =>
  owner === 'kube-apiserver' && listeners.some(({ port, owners }) => `${port}/tcp` === what && owners.includes(owner));

function findOtherListeners(needed: Port, state: PreflightState): readonly string[] {
  const { what, owner } = needed;
  const on = (protocol: string): readonly Listener[] =>
    state.listeners.filter((listener) => listener.protocol === protocol && `${listener.port}/${protocol}` === what);
  if (mayBeRunning(owner ?? '', state))
    return owner === undefined ? [] : on('tcp').flatMap(({ owners }) => owners.filter((name) => !isNamed(name, owner)));
  // A VXLAN device that outlived a reset has a UDP socket without a process.
  const udpOwners = on('udp').flatMap(({ owners }) => owners);
  return [...on('tcp').flatMap(({ owners }) => (owners.length > 0 ? owners : ['an unknown process'])), ...udpOwners];
}

/** Checks that the firewalld that konverge installs is the only firewall, and that it lets SSH in. */
export function checkFirewall({ report, listeners }: PreflightState, vars: PreflightVars): readonly Diagnostic[] {
  const { publicPorts = [] } = vars.requirements;
  const sshPorts = listeners
    .filter(({ owners, address }) => owners.includes('sshd') && !/^(127\.|\[::1\])/.test(address))
    .map(({ port }) => port);
  const isOpen = (port: number): boolean =>
    port === 22 || publicPorts.some((what) => includesTcpPort({ what, askedBy: 'anyone' }, port));
  return [
    ...problemIf(reports(report, 'ufw'), ufwConflict),
    ...problemIf(reports(report, 'firewalld') && sshPorts.length > 0 && !sshPorts.some(isOpen), {
      message: `firewalld would block SSH, because sshd listens on port ${sshPorts[0]} instead of 22`,
      fix: `add ${sshPorts[0]}/tcp to firewalld.extra`,
    }),
  ];
}
