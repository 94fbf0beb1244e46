# shellcheck shell=sh
# Asks a server whether it has a file, without downloading the file.
#
# The caller defines `curl_url` and `wget_with_headers`.

# url_status URL
# Prints the HTTP status after any redirects, 000 if there is no response, or `none` without curl and GNU wget.
url_status() {
  local status
  status=$(request_status "$1" HEAD)
  case $status in
    # Some servers reject HEAD for a file that they have, even with 404.
    4?? | 5??) status=$(request_status "$1" GET) ;;
  esac
  echo "${status:-000}"
}

# request_status URL METHOD
request_status() {
  local url="$1" method="$2" errors=''
  if command -v curl >/dev/null 2>&1; then
    # The size limit ends the transfer if the server ignores the range.
    if [ "$method" = HEAD ]; then set -- -I; else set -- -r 0-0 --max-filesize 65536; fi
    curl_url "$url" -sL --connect-timeout 3 --max-time 10 -o /dev/null -w '%{http_code}' "$@" 2>/dev/null
  elif wget --version >/dev/null 2>&1; then
    if [ "$method" = HEAD ]; then set -- --spider; else set -- --header 'Range: bytes=0-0'; fi
    if errors=$(wget_with_headers "$url" --no-hsts -T 5 -O /dev/null "$@" 2>&1); then echo 200; return; fi
    printf '%s\n' "$errors" | sed -n 's|^ *HTTP/[0-9.]* \([0-9]*\).*|\1|p' | tail -n 1
  else
    echo none
  fi
}
