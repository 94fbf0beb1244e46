# shellcheck shell=sh
# Adapts programs to retry.sh, which needs the reason for a failure on stderr, and no pauses of their own.
#
# The caller of `wget_attempt` defines `wget_url`.

# curl_attempt COMMAND...
# Runs curl, or a function that passes its options on to curl. They must include `-o FILE`.
curl_attempt() {
  local output='' code=0
  output=$("$@" -D - 2>&1) && return 0 || code=$?
  # Each line of the headers ends with a carriage return.
  print_with_retry_after "$(printf '%s\n' "$output" | grep -v "$(printf '\r')\$")" "$output"
  return "$code"
}

# wget_attempt URL OPTION...
wget_attempt() {
  local output='' errors='' code=0
  if wget --version >/dev/null 2>&1; then set -- wget_with_headers "$@"; else set -- wget_url "$@" -q; fi
  { output=$("$@" 2>&1 >&3 3>&-); } 3>&1 && return 0 || code=$?
  # The headers are indented.
  errors=$(printf '%s\n' "$output" | grep -v '^  ') || :
  print_with_retry_after "$errors" "$output"
  # 4 is a network failure. GNU wget gives no reason for one within the body.
  case "$code $errors" in
    *'failed: '* | *'unable to resolve'* | *SSL*) ;;
    '4 '*) echo 'wget: connection closed prematurely' >&2 ;;
  esac
  return "$code"
}

# wget_with_headers URL OPTION...
# Makes one attempt with GNU wget, which prints the headers of each response on stderr.
wget_with_headers() {
  wget_url "$@" -nv -t 1 -S
}

# print_with_retry_after ERRORS HEADERS
# Adds the delay that the server asks for, in the form that retry.sh reads.
print_with_retry_after() {
  local delay='' sent='' end=''
  [ -n "$1" ] || return 0
  delay=$(read_header Retry-After "$2")
  case $delay in
    *[!0-9]*)
      # The host's clock can differ from the server's.
      sent=$(parse_http_date "$(read_header Date "$2")") || sent=$(date +%s)
      if end=$(parse_http_date "$delay") && [ "$end" -gt "$sent" ]; then delay=$((end - sent)); else delay=''; fi
      ;;
  esac
  printf '%s%s\n' "$1" "${delay:+ (retry after $delay s)}" >&2
}

# read_header NAME HEADERS
read_header() {
  printf '%s\n' "$2" | grep -i "^ *$1:" | tail -n 1 | tr -d '\r' | sed 's/^[^:]*: *//; s/ *$//'
}

# parse_http_date TEXT
# Prints the seconds since 1970. BusyBox needs the format.
parse_http_date() {
  [ -n "$1" ] && { date -u -d "$1" +%s || date -u -D '%a, %d %b %Y %H:%M:%S' -d "${1% GMT}" +%s; } 2>/dev/null
}

# dnf_attempt ARGUMENT...
# Runs dnf. The reason why it cannot download a package is on its stdout, so that is searched after an ambiguous error.
dnf_attempt() {
  local code=0
  if [ "${retry_doubts:-0}" -eq 0 ]; then
    command dnf "$@"
    return
  fi
  { code=$({ { command dnf "$@" 3>&- 6>&-; echo "$?" >&3; } | move_mirror_errors >&6; } 3>&1); } 6>&1
  return "$code"
}

move_mirror_errors() {
  local line=''
  while IFS= read -r line; do
    case $line in
      '[MIRROR] '*) printf '%s\n' "$line" >&2 ;;
      *) printf '%s\n' "$line" ;;
    esac
  done
}

# apt_attempt ARGUMENT...
# Runs apt-get. It repeats some failed requests at once, which is cheaper than another attempt.
apt_attempt() {
  apt-get -o Acquire::Retries=3 -o Acquire::Retries::Delay=false "$@"
}

# update_attempt OPTION...
# Updates apt's lists. By default, apt exits 0 after a failed index. The status of a Release file is only on its stdout.
update_attempt() {
  # On a mirror without by-hash directories, their 404 would hide the status of the index again.
  [ "${retry_doubts:-0}" -eq 0 ] || set -- -o Acquire::By-Hash=no "$@"
  apt_attempt -q -o APT::Update::Error-Mode=any "$@" update >&2
}

# Waits for an unreachable source only as long as apt's own pauses would.
use_limit_of_apt() {
  # shellcheck disable=SC2034 # retry.sh reads it.
  retry_unreachable_seconds=7
}

# retry_update OPTION...
# Updates apt's lists in a probe.
retry_update() (
  use_limit_of_apt
  retry update_attempt "$@"
)

# buffer_output COMMAND...
# Prints the command's output only if it succeeds. It keeps at most 1 MB, and needs no file.
buffer_output() {
  local encoded=''
  encoded=$({ { "$@" 3>&- || echo "<$?>" >&3; } | head -c 1000000 | base64; } 3>&1)
  case $encoded in
    *'<'*) encoded=${encoded#*<} && return "${encoded%%>*}" ;;
    *) printf %s "$encoded" | base64 -d ;;
  esac
}
