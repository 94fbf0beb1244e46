// Finds the servers that run on a host.

import { type Script, sh } from '../../lib/index.ts';

/** Joins the open files of a process with the listening sockets. MySQL has a second one, for its X Protocol. */
const printSocket = String.raw`NR == FNR { own[$NF] = 1; next }
$4 == "00010000" && ("socket:[" $7 "]") in own && $NF !~ /mysqlx[^\/]*$/ { print "running\t" substr($0, index($0, "/")); exit }`;

/**
 * Prints a row with the socket of each running server. One in a container has another /etc, and one of a desktop session
 * runs as an ordinary user. Neither can be what a resource means.
 */
export const listInstances: Script = sh`for process in $(grep -lsxE 'mariadbd|mysqld' /proc/[0-9]*/comm | sed 's|/comm$||'); do
  [ "$process/root/etc" -ef /etc ] && grep -qsE '^Uid:.[0-9]{1,3}[^0-9]' "$process/status" || continue
  { echo; ls -l "$process/fd" 2>/dev/null; } | awk ${printSocket} - "$process/net/unix"
done`;
