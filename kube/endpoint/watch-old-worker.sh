# shellcheck shell=sh

# Prints ADDRESS:PORT of each API server that is down, if another one can take clients. $1 is haproxy's admin socket.
# In `show servers state`, field 6 is 0 for down and 2 for up. Field 7 is 0 unless the server is drained or disabled.
list_failed_servers() {
  echo 'show servers state apiservers' | socat -t 5 - "UNIX-CONNECT:$1" | awk '
    $2 != "apiservers" || $7 != 0 { next }
    $6 == 0 { failed = failed " " $5 ":" $19 }
    $6 == 2 { ready = 1 }
    END { if (ready) print failed }'
}

# Runs as long as the worker with the PID $2, and stops it if it has a connection to such a server.
watch_old_worker() {
  local server=''
  while kill -0 "$2" 2>/dev/null; do
    for server in $(list_failed_servers "$1"); do
      ss -Htnp state established dst "$server" | grep -qF "\"haproxy\",pid=$2," || continue
      echo "stopping haproxy's old worker $2, because its API server $server is down"
      kill "$2"
      return
    done
    sleep 2
  done
}
