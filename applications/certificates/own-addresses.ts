import { type Script, sh } from '../../lib/index.ts';

/** Prints where this host's own servers may listen. The public address is often none of them, as behind NAT. */
export const printOwnAddresses: Script = sh`printf '%s\n' 127.0.0.1 ::1
ip -o addr show scope global 2>/dev/null | awk 'NR <= 8 { sub("/.*", "", $4); print $4 }'`;
