# shellcheck shell=sh
# Adapts programs to retry.sh, which needs the reason for a failure on stderr, and no pauses of their own.
#
# The caller of `wget_attempt` defines `wget_url`.

# wget_attempt URL OPTION...
wget_attempt() {
  local errors='' code=0
  if wget --version >/dev/null 2>&1; then set -- "$@" -nv -t 1; else set -- "$@" -q; fi
  { errors=$(wget_url "$@" 2>&1 >&3 3>&-); } 3>&1 && return 0 || code=$?
  [ -z "$errors" ] || printf '%s\n' "$errors" >&2
  # 4 is a network failure. GNU wget gives no reason for one within the body.
  case "$code $errors" in
    *'failed: '* | *'unable to resolve'* | *SSL*) ;;
    '4 '*) echo 'wget: connection closed prematurely' >&2 ;;
  esac
  return "$code"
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
