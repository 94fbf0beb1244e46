// With socket activation, which is Ubuntu's default, systemd listens for sshd. Restarting sshd then moves no port.

import { fault } from '../../core/faults.ts';
import { type Script, sh } from '../../script/sh.ts';
import type { Probe } from '../contract.ts';
import { findingsAfter, withFindings } from '../findings.ts';
import { type Remark, withId } from '../note-ids.ts';

/** Ubuntu's generator copies the listeners of sshd_config to the socket at each daemon-reload. */
const generator = '/usr/lib/systemd/system-generators/sshd-socket-generator';

/** After a daemon-reload, the socket reports its new settings although it has not opened them, so ss(8) is asked too. */
const printListeners: Script = sh`systemctl is-active --quiet ssh.socket || exit 0
sshd -T | awk 'tolower($1) == "listenaddress" { print "configured", $2 }'
systemctl show --value -p Listen ssh.socket | awk '{ print "socket", $1 }'
ss -Hltn | awk '{ print "open", $4 }'
[ ! -e ${generator} ] || echo generated`;

/** Makes the probe of sshd's unit check that ssh.socket listens where sshd's configuration says. */
export const withSshSocketCheck = <State extends object>(unit: string, probe: Probe<State>): Probe<State> =>
  /^(?:sshd?(?:\.service)?|ssh\.socket)$/.test(unit) ? withFindings(probe, printListeners, describeListeners) : probe;

const restartCommand = 'systemctl daemon-reload && systemctl stop ssh.service && systemctl restart ssh.socket';

function describeListeners(findings: readonly string[]): readonly Remark[] {
  const list = (word: string): readonly string[] => normalize(findingsAfter(word, findings));
  const open = list('open');
  const configured = list('configured').join(', ');
  const listeners = list('socket').filter((listener) => open.length === 0 || open.includes(listener));
  const actual = listeners.join(', ');

  // Without the generator, a port belongs in the socket's drop-in, and sshd's default says nothing.
  const isGenerated = findings.includes('generated');
  if (configured === '' || configured === actual || (configured === '*:22' && !isGenerated)) return [];

  const preparation = isGenerated ? '' : 'set ListenStream= in a drop-in of ssh.socket, and ';
  const state = actual === '' ? 'has not opened its port' : `listens on ${actual}`;
  const message = `sshd is configured for ${configured}, but ssh.socket ${state}`;
  const fix = `${preparation}run \`${restartCommand}\``;
  // A drop-in may add a further port on purpose.
  return list('configured').every((listener) => listeners.includes(listener))
    ? withId('sshd-socket-differs', [`${message}; ${fix}`])
    : [fault('sshd-socket-differs', { message, fix })];
}

/** Gives the wildcard addresses of both IP families one spelling. */
const normalize = (listeners: readonly string[]): readonly string[] =>
  [...new Set(listeners.map((listener) => listener.replace(/^(?:0\.0\.0\.0|\[::\]):/, '*:')))].toSorted();
