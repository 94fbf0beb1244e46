// Selects one of a host's servers. psql's own default is the one at port 5432, whichever that is.

import { type Script, sh } from '../../lib/index.ts';

/** Selects a server by its port, or as one of Debian's clusters. Without either, the host must have only one. */
export type Address = { readonly PGPORT: number } | { readonly PGCLUSTER: string } | undefined;

export const addressOf = (port: number | undefined): Address => (port === undefined ? undefined : { PGPORT: port });

/** The exit codes with which `onServer` does not run its command. */
export const selectionCodes = { notInstalled: 69, severalServers: 78 } as const;

/**
 * Prints the port of each server, and the name if it is one of Debian's clusters. Those count while they are down too.
 * A connection pooler also has such a socket, but no lock file.
 */
const listServers = sh`{
  pg_lsclusters -h 2>/dev/null | awk '{ print $3, $1 "/" $2 }'
  grep -aos '/.*/[.]s[.]PGSQL[.][0-9]*$' /proc/net/unix | while IFS= read -r socket; do
    [ ! -e "$socket.lock" ] || echo "\${socket##*.}"
  done
} | awk 'NF > 1 || !($1 in seen) { print } { seen[$1] = 1 }'`;

const describeServers = sh`awk '{ printf "%s%s at port %s", (NR > 1 ? ", " : ""), (NF > 1 ? $2 : "one"), $1 }'`;

/** Debian's wrappers take the socket's directory and the version of a program from PGCLUSTER. */
function selectServer(address: Address): Script {
  if (address !== undefined && 'PGCLUSTER' in address) return sh`unset PGPORT; export PGCLUSTER=${address.PGCLUSTER}`;

  const select =
    address === undefined
      ? sh`servers=$(${listServers})
if [ "$(echo "$servers" | wc -l)" -gt 1 ]; then
  echo "the host has several PostgreSQL servers: $(echo "$servers" | ${describeServers})" >&2
  exit ${selectionCodes.severalServers}
fi`
      : sh`PGPORT=${address.PGPORT}; servers=$(${listServers} | grep "^$PGPORT ")`;
  return sh`${select}
cluster=$(echo "$servers" | awk '{ name = $2 } END { if (NR == 1) print name }')
[ -z "$cluster" ] || export PGCLUSTER="$cluster"
port=\${servers%%[!0-9]*}
export PGPORT="\${port:-\${PGPORT:-5432}}"`;
}

/** Returns one simple command that runs `command` with the variables that select the server. It needs root or postgres. */
export function onServer(address: Address, command: Script): Script {
  const script = sh`if ! id postgres >/dev/null 2>&1 || ! command -v psql >/dev/null; then
  echo 'PostgreSQL is not installed' >&2
  exit ${selectionCodes.notInstalled}
fi
unset PGHOST PGHOSTADDR PGSERVICE PGCLUSTER
${selectServer(address)}
exec "$@"`;
  return sh`sh -c ${script.text} sh ${command}`;
}
