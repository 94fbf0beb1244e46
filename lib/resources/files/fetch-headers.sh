# shellcheck shell=sh
# Sends request headers with curl, which would pass all but two of them on to the target of any redirect.
#
# The caller defines `curl_attempt`.

# curl_with_headers URL HEADERS OPTION...
# Each line of HEADERS starts with `own ` or `any `. The former go only to the scheme, host and port of URL.
curl_with_headers() {
  local url="$1" headers="$2" origin='' output='' code=0 redirects=0
  shift 2
  origin=$(print_origin "$url")

  while :; do
    # With a limit of 0, curl exits with 47 at a redirect, and writes nothing to the file.
    output=$(print_curl_config "$url" "$headers" |
      curl_attempt curl "$@" -g --proto =http,https --max-redirs 0 -w '\nredirect %{redirect_url}\n' -K - 2>&1) && return 0
    code=$?
    url=$(printf '%s\n' "$output" | sed -n 's/ (retry after [0-9]* s)$//; s/^redirect //p')
    if [ "$code" -ne 47 ] || [ -z "$url" ] || [ "$redirects" -ge 50 ]; then break; fi

    redirects=$((redirects + 1))
    [ "$(print_origin "$url")" = "$origin" ] || headers=$(printf '%s\n' "$headers" | sed '/^own /d')
  done

  # The last line ends with the delay that the server has asked for, if any.
  printf '%s\n' "$output" | sed '/^$/d; s/^redirect [^ ]* *//' >&2
  return "$code"
}

# print_curl_config URL HEADERS
# Headers and signed URLs are secret, so they are not arguments of curl.
print_curl_config() {
  printf 'url %s\n%s\n' "$1" "$2" |
    sed -n 's/["\\]/\\&/g; s/^url \(.*\)/url = "\1"/p; s/^own /any /; s/^any \(.*\)/header = "\1"/p'
}

# print_origin URL
# Prints the scheme, host and port in lower case, without a default port.
print_origin() {
  local rest="${1#*://}" origin=''
  origin=$(printf %s "${1%%://*}://${rest%%[/?#]*}" | tr '[:upper:]' '[:lower:]')
  case $origin in
    http://*:80 | https://*:443) origin=${origin%:*} ;;
  esac
  printf '%s\n' "$origin"
}
