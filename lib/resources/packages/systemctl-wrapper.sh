# shellcheck shell=sh
# The systemctl that maintainer scripts find during an apt transaction. It starts only what was running before.

# wrap_systemctl MARKERS ARGUMENT...
# The directory MARKERS has a file for each running unit that a maintainer script has stopped.
wrap_systemctl() {
  local markers="$1" verb='' resumed='' word unit
  shift

  # From here on, `systemctl` is the real one.
  PATH=${PATH#*no-start:}

  # Find the verb. Record each running unit that is stopped, and collect the recorded ones that are started again.
  for word; do
    case $verb:$word in
      "$verb":-*) ;;
      :start | :restart | :stop) verb=$word ;;
      :*) ;;
      stop:*) record_if_active "$markers" "$(unit_name "$word")" ;;
      *)
        unit=$(unit_name "$word")
        [ ! -e "$markers/$unit" ] || resumed="$resumed $unit"
        ;;
    esac
  done

  # A unit that was stopped only for its upgrade does start.
  if [ -n "$resumed" ]; then
    # shellcheck disable=SC2086 # A list of unit names.
    systemctl start $resumed || exit
    for unit in $resumed; do
      rm -f "$markers/$unit"
    done
  fi

  # Skip any other start, and restart only units that are running.
  case $verb in
    start) exit 0 ;;
    restart)
      for word; do
        shift
        [ "$word" != restart ] || word=try-restart
        set -- "$@" "$word"
      done
      ;;
  esac
  exec systemctl "$@"
}

# record_if_active MARKERS UNIT
record_if_active() {
  if systemctl -q is-active "$2" 2>/dev/null; then
    mkdir -p "$1" && : >"$1/$2"
  fi
}

# unit_name NAME
# Adds the default suffix, as systemctl does.
unit_name() {
  case $1 in
    *.*) printf '%s\n' "$1" ;;
    *) printf '%s\n' "$1.service" ;;
  esac
}
