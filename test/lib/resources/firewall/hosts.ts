import { onTestFinished } from 'vitest';
import type { AnyResource } from '../../../../lib/resources/contract.ts';
import { remarksOf } from '../../../../lib/resources/note-ids.ts';
import { sh } from '../../../../lib/script/sh.ts';
import type { Machine } from '../machine.ts';
import { machineWithOwnNetwork } from '../own-network.ts';

export const [client, stranger, server] = ['10.77.0.5', '10.77.0.6', '10.77.0.11'];

/** The variable of a run that logged in from `client`. */
export const login = { KONVERGE_LOGIN_CONNECTION: `${client} 50000 ${server} 22` };

const connectOutside = sh`ip netns add outside
ip link add eth0 type veth peer name eth0 netns outside
ip address add ${server}/24 dev eth0; ip link set eth0 up
for address in ${[client, stranger]}; do ip -n outside address add "$address/24" dev eth0; done
ip -n outside link set eth0 up
for family in ipv4 ipv6; do echo 0 >"/proc/sys/net/$family/conf/all/forwarding"; done`;

export const guest = '10.88.0.2';

/** Makes the machine the router of a guest behind a veth, as for a container. */
export const routeForGuest = sh`ip netns add guest
ip link add guest0 type veth peer name eth0 netns guest
ip address add 10.88.0.1/24 dev guest0; ip link set guest0 up
ip -n guest address add ${guest}/24 dev eth0; ip -n guest link set eth0 up
ip -n guest route add default via 10.88.0.1; ip -n outside route add ${guest} via ${server}
echo 1 >/proc/sys/net/ipv4/ip_forward`;

/** A machine with a ufw that allows SSH. */
export async function ufwMachine({ isActive = true } = {}): Promise<Machine> {
  const host = await machineWithOwnNetwork();
  // ufw would load kernel modules and set sysctls, which are not all part of the namespace.
  await host.sh(sh`${connectOutside}
printf 'IPT_SYSCTL=\nIPT_MODULES=\n' >>/etc/default/ufw
printf 'ENABLED=no\nLOGLEVEL=off\n' >/etc/ufw/ufw.conf
ufw allow 22/tcp
${isActive ? sh`ufw --force enable` : sh`:`}`);
  return host;
}

/** Each start of firewall-cmd takes about as much CPU time as the start of firewalld, so it does not poll until then. */
const firewalldIsOnBus = sh`dbus-send --system --print-reply --dest=org.freedesktop.DBus / \
  org.freedesktop.DBus.GetNameOwner string:org.fedoraproject.FirewallD1`;

/** A machine with a running firewalld, whose default zone has the service `ssh`. */
export async function firewalldMachine(): Promise<Machine> {
  const host = await machineWithOwnNetwork();
  onTestFinished(async () => {
    await host.sh(sh`kill -KILL $(cat /run/test.pids) 2>/dev/null || :`);
  });
  await host.sh(sh`${connectOutside}
mkdir /run/dbus
dbus-daemon --system --nofork --nopidfile >/dev/null 2>&1 & echo $! >>/run/test.pids
until [ -S /run/dbus/system_bus_socket ]; do sleep 0.05; done
echo CleanupModulesOnExit=no >>/etc/firewalld/firewalld.conf
firewalld --nofork >/dev/null 2>&1 & echo $! >>/run/test.pids
until { ${firewalldIsOnBus} && firewall-cmd --state; } >/dev/null 2>&1; do sleep 0.2; done`);
  return host;
}

const connect = `
import socket, sys, time
def start(port):
    s = socket.socket(); s.setblocking(False); s.bind((sys.argv[1], 0)); s.connect_ex((sys.argv[2], int(port)))
    return s
sockets = [start(port) for port in sys.argv[3:]]
time.sleep(0.3)
print(*[port for port, s in zip(sys.argv[3:], sockets) if s.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR) == 111])`;

/** Returns those of the TCP ports that a packet from `source` reaches. Nothing listens, so these refuse the connection. */
export const reachable = (host: Machine, source: string, ports: readonly number[], to = server): Promise<string> =>
  host.sh(sh`nsenter --net=/run/netns/outside python3 -c ${connect} ${source} ${to} ${ports}`);

/** Returns the texts of the probe's notes, and then those of its faults. */
export const notesOf = async (host: Machine, { probe }: AnyResource): Promise<readonly string[]> =>
  remarksOf(probe, await host.read(probe)).map((remark) => ('text' in remark ? remark.text : remark.message));
