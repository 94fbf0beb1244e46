// Shell fragments that ask ufw and firewalld about their state.

import { type Script, sh } from '../../script/sh.ts';

/** Succeeds if ufw's rules are loaded, which is what `ufw status` tests. It starts no process on a host without ufw. */
export const ufwIsActive: Script = sh`{ [ -e /etc/ufw/ufw.conf ] && iptables -w -S ufw-user-input >/dev/null 2>&1; }`;

/** Fails at once if firewalld is stopped. From version 2.4.3, firewall-cmd waits ten seconds for it. */
export const firewalldIsStarted: Script = sh`{ systemctl is-active --quiet firewalld.service 2>/dev/null || grep -qsx firewalld /proc/[0-9]*/comm; }`;

/** Sets `$zone` to firewalld's default zone. */
export const defaultZone: Script = sh`
zone=$(sed -n 's/^DefaultZone=[[:space:]]*//p' /etc/firewalld/firewalld.conf 2>/dev/null) || :
[ "$zone" ] || zone=public`;
