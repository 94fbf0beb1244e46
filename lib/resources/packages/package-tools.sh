# shellcheck shell=sh
# Runs apt, dpkg, dnf and rpm when no other process holds their locks. `runTools` in package-tools.ts reads the exit
# codes 64 and 65, and the last line of stderr.
#
# The caller defines the functions of `defineRetry`.
#
# Three variables last for the whole script:
#   lock_seconds_left   The time that all commands together may still wait for locks.
#   stderr              The error output of the last command.
#   failed              Describes the last command that failed. It is empty until one has.

# begin_tools LOCK_SECONDS
begin_tools() {
  local buffer
  lock_seconds_left=$1
  failed=''
  # Commands write their errors to descriptor 4, and `tool` reads them from 5. No file remains if the script is killed.
  buffer=$(mktemp) || exit
  # shellcheck disable=SC2094 # Both descriptors are meant to be the same file.
  exec 4>"$buffer" 5<"$buffer"
  rm "$buffer" || exit
}

# tool TITLE COMMAND...
# Runs the command, and returns its exit code. Repeats it if only its downloads failed.
# Exits 65 if the locks are not released in time.
tool() {
  local title="$1" holder code
  # apt and dnf repeat a request themselves, so each attempt is several.
  # shellcheck disable=SC2034 # retry.sh reads it.
  local retry_min_attempts=2
  shift
  begin_transfer
  while :; do
    holder=$(find_lock_holder)
    if [ -z "$holder" ]; then
      "$@" 2>&4 4>&- 5<&-
      code=$?
      stderr=$(cat <&5)
      if [ "$code" -ne 0 ] && has_only_download_failed && await_retry "$stderr" "$(measure_apt_cache)"; then continue; fi
      [ -z "$stderr" ] || printf '%s\n' "$stderr" >&2
      case "$code $stderr" in
        '0 '*) return 0 ;;
        # Another process took a lock after the check. 200 is dnf's code for that.
        '200 '* | *'Could not get lock'* | *'locked by another process'*) holder='another process holds a lock' ;;
        *)
          ! has_only_download_failed || give_up_download
          failed="$title failed (exit $code)"
          return "$code"
          ;;
      esac
    fi

    if [ "$lock_seconds_left" -le 0 ]; then
      printf '%s\n' "$title: $holder" >&2
      exit 65
    fi
    sleep 2
    lock_seconds_left=$((lock_seconds_left - 2))
  done
}

# apt and dnf download everything before they change a package. After that, a network error is that of a package's script.
has_only_download_failed() {
  case $stderr in
    *'E: Sub-process'* | *'dpkg: '* | *scriptlet* | *[Tt]'ransaction '* | *'Operation aborted'*) return 1 ;;
    *'E: Failed to fetch'* | *'E: The repository'*) return 0 ;;
    *'Failed to download'* | *'Error downloading'* | *'Curl error ('* | *'Status code: '*) return 0 ;;
    *) return 1 ;;
  esac
}

# One script runs several commands, which must not all wait for the same unreachable source as long as the first.
give_up_download() {
  report_attempts
  [ "${retry_kind:-}" != unreachable ] || use_limit_of_apt
}

# Prints the size of apt's complete and partial downloads, which the next attempt keeps.
measure_apt_cache() {
  du -sk /var/cache/apt/archives 2>/dev/null | cut -f 1
}

# Exits 64, and reports the last command that failed.
fail() {
  printf '%s\n' "$failed" >&2
  exit 64
}

# Describes a process that holds a lock of a package manager, or prints nothing.
find_lock_holder() {
  local kind access pid lock

  # apt, dpkg and rpm use POSIX locks, which the kernel lists: proc(5).
  while read -r _ kind _ access pid _; do
    [ "$kind $access" = 'POSIX WRITE' ] || continue
    for lock in /var/lib/dpkg/lock-frontend /var/lib/dpkg/lock /var/lib/apt/lists/lock /var/cache/apt/archives/lock \
      /var/lib/rpm/.rpm.lock /usr/lib/sysimage/rpm/.rpm.lock; do
      if [ -e "$lock" ] && has_file_open "$pid" "$lock"; then
        describe_holder "$pid" "$lock"
        return
      fi
    done
  done </proc/locks

  # dnf writes its pid to a file, without a newline.
  for lock in /var/cache/dnf/*_lock.pid /var/lib/dnf/*_lock.pid; do
    pid=''
    read -r pid <"$lock"
    if [ -n "$pid" ] && [ -d "/proc/$pid" ]; then
      describe_holder "$pid" "$lock"
      return
    fi
  done 2>/dev/null
}

# has_file_open PID FILE
has_file_open() {
  local descriptor
  for descriptor in /proc/"$1"/fd/*; do
    # shellcheck disable=SC3013 # dash, bash and BusyBox have -ef.
    [ "$descriptor" -ef "$2" ] && return 0
  done
  return 1
}

# describe_holder PID LOCK
describe_holder() {
  local program=''
  read -r program <"/proc/$1/comm"
  echo "process $1 ($program) holds $2"
}
