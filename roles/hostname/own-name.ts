import { type AnyResource, command, edit, sh } from '../../lib/index.ts';
import { removeFromLoopback } from './hosts-file.ts';

/**
 * The host's own name stands in no line of a loopback address: what asks for its own address by name (etcd, kubelet,
 * hostname -i) would bind to 127.0.1.1, where nobody else finds it. Debian's installer and cloud-init make such lines.
 */
export const nameNotOnLoopback = (name: string): AnyResource =>
  edit('/etc/hosts', { name: `${name} is on no loopback address`, each: (line) => removeFromLoopback(line, name) });

const conf = '/etc/cloud/cloud.cfg.d/99-konverge.cfg';

/** Where cloud-init is installed it would set both back at the next boot. */
export const cloudInitOverride: AnyResource = command('cloud-init keeps name and hosts', {
  unless: sh`[ ! -d /etc/cloud/cloud.cfg.d ] || grep -qx 'preserve_hostname: true' ${conf} 2>/dev/null`,
  run: sh`printf '%s\n' 'preserve_hostname: true' 'manage_etc_hosts: false' >${conf}`,
  changes: [{ path: conf, to: 'preserve_hostname: true' }],
});
