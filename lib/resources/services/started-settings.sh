# shellcheck shell=sh
# Finds a running unit whose process, or listener, is older than its settings. systemd applies some settings only at a start.
#
# A file in /run/konverge.units has the InvocationID of such a unit, and the settings with which it was started.

# list_running NAME
# For a template, it lists the instances.
list_running() {
  case $1 in
    *@.*) systemctl list-units --state=running,listening --plain --no-legend --full -- "${1%@*}@*.${1##*.}" | sed 's/ .*//' ;;
    *) case $(systemctl show --value -p SubState -- "$1") in running | listening) echo "$1" ;; esac ;;
  esac
}

# print_start_settings UNIT
# Limits of the control group, and what concerns a stop or a later start, need no restart.
print_start_settings() {
  local names='InvocationID|Listen|ExecStart|Environment|EnvironmentFiles|User|Group|SupplementaryGroups|DynamicUser|UMask'
  names="$names|(Working|Root)Directory|Limit[A-Z]+|Nice|OOMScoreAdjust|CPUAffinity|Standard(Input|Output|Error)|Slice"
  names="$names|NoNewPrivileges|CapabilityBoundingSet|AmbientCapabilities|(Private|Protect|Restrict)[A-Za-z]+|SystemCallFilter"
  names="$names|(ReadWrite|ReadOnly|Inaccessible|Bind|BindReadOnly)Paths|MemoryDenyWriteExecute|LockPersonality"
  systemctl show -- "$1" | grep -E "^($names)=" | sed 's/ ; ignore_errors=.*//'
}

# is_remembered UNIT
is_remembered() {
  grep -qsxF "InvocationID=$(systemctl show --value -p InvocationID -- "$1")" "/run/konverge.units/$1"
}

# remember_settings NAME
# Call it before a daemon-reload. It keeps the file of an earlier change.
remember_settings() {
  local id='' settings=''
  for id in $(list_running "$1"); do
    ! is_remembered "$id" || continue
    settings=$(print_start_settings "$id")
    [ "$settings" ] || continue
    mkdir -p /run/konverge.units && printf '%s\n' "$settings" >"/run/konverge.units/$id" || return
  done
}

# print_changed_settings UNIT
# Prints the names of the settings that differ from the remembered ones, if it is still the same invocation.
print_changed_settings() {
  is_remembered "$1" || return 0
  case $(systemctl show --value -p SubState -- "$1") in running | listening) ;; *) return 0 ;; esac
  { print_start_settings "$1" | sort -u; sort -u "/run/konverge.units/$1"; } | sort | uniq -u | sed 's/=.*//' | sort -u | xargs
}

# can_reopen UNIT SETTINGS
# A daemon-reload closes the previous listener of a socket, and opens no new one. systemd refuses the restart that does
# while the socket's service is active. That of sshd needs a `loginCheck`.
can_reopen() {
  case "$1 $2 " in ssh.socket* | sshd.socket*) return 1 ;; *.socket*' Listen '*) ;; *) return 1 ;; esac
  ! systemctl is-active --quiet -- "$(systemctl show --value -p Triggers -- "$1")" 2>/dev/null
}

# print_unrestarted NAME
# Prints `unrestarted UNIT SETTING...`, and `closed UNIT` for a socket that can be reopened. Usually it starts no process.
print_unrestarted() {
  local file='' id='' changed=''
  case $1 in *@.*) set -- "/run/konverge.units/${1%@*}@"*".${1##*.}" ;; *) set -- "/run/konverge.units/$1" ;; esac
  for file; do
    [ -f "$file" ] || continue
    id=${file##*/}
    changed=$(print_changed_settings "$id")
    [ "$changed" ] || continue
    printf 'unrestarted %s %s\n' "$id" "$changed"
    ! can_reopen "$id" "$changed" || printf 'closed %s\n' "$id"
  done
}

# forget_unchanged NAME
# Call it after the daemon-reload.
forget_unchanged() {
  local id=''
  for id in $(list_running "$1"); do
    [ "$(print_changed_settings "$id")" ] || rm -f "/run/konverge.units/$id"
  done
}

# reopen_socket NAME
reopen_socket() {
  local id=''
  for id in $(print_unrestarted "$1" | sed -n 's/^closed //p'); do systemctl restart -- "$id" || return; done
}
