// Reads a host's firewall and SELinux mode, which konverge turns off only if the vars ask for it.

import { type Script, sh } from '../../lib/index.ts';
import type { Report } from './report.ts';
import { ufwIsActive } from './ufw.ts';

export interface Protections {
  /** `on` if it runs, or starts at boot. */
  readonly firewalld: 'on' | 'off' | 'absent';
  readonly isUfwActive: boolean;
  /** `enforcing` if it enforces now, or after the next boot. `absent` includes a disabled SELinux. */
  readonly selinux: 'enforcing' | 'permissive' | 'absent';
}

/** It starts no process on a host that has none of them. */
export const printProtections: Script = sh`
if [ -e /usr/sbin/firewalld ]; then
  if systemctl is-active --quiet firewalld || systemctl is-enabled --quiet firewalld; then echo 'firewalld-unit on'
  else echo 'firewalld-unit off'; fi 2>/dev/null
fi
if ${ufwIsActive}; then echo 'ufw-rules loaded'; fi
enforce=
read -r enforce 2>/dev/null </sys/fs/selinux/enforce || :
if [ "$enforce" = 1 ]; then echo 'selinux enforcing'
elif [ "$enforce" = 0 ] && [ -e /etc/selinux/config ]; then
  if grep -qi '^SELINUX=.\{0,1\}enforcing' /etc/selinux/config; then echo 'selinux enforcing'; else echo 'selinux permissive'; fi
fi`;

export const parseProtections = (report: Report): Protections => ({
  firewalld: (['on', 'off'] as const).find((state) => report('firewalld-unit').includes(state)) ?? 'absent',
  isUfwActive: report('ufw-rules').length > 0,
  selinux: (['enforcing', 'permissive'] as const).find((mode) => report('selinux').includes(mode)) ?? 'absent',
});
