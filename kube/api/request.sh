# shellcheck shell=sh
# Calls the Kubernetes API with curl, at a fraction of the cost of kubectl. Each response is printed as its body and a
# line that starts with `#STATUS`. The line `#problem TEXT` says why the remaining requests have none.
# See https://kubernetes.io/docs/reference/using-api/api-concepts/#retrieving-large-results-sets-in-chunks
#
# The caller defines this function:
#   run_kubectl ARGUMENT...   Runs kubectl with the same server and credentials.
#
# It also calls `read_credentials`, and empties `server` if that fails.
# Time limits are scaled by KONVERGE_PATIENCE, the host's `timeoutMultiplier`.
#
# shellcheck disable=SC2030,SC2031 # The functions that read the variables of `api_read` run in its subshell.

# api_read ACCEPT PATH...
# Ends each response with `#STATUS PATH`, and separates the pages of a list with `#page`. It retries 429 and 5xx, so it is
# not meant for health endpoints such as /readyz. The functions that it calls use the variables of this subshell.
api_read() (
  accept=$1
  shift

  # The page size of kubectl. A limit also lets the API server list from etcd while its cache is not ready.
  page_size=500 max_pages=400

  # The pages of the current list that have been read, and the uptime at the first 429 or 5xx.
  pages='' page_count=0 first_failure=''

  # Split responses into lines.
  newline='
'
  IFS=$newline
  set -f
  read_paths "limit=$page_size" "$@"
)

# api_send SECONDS SECTION...
# Sends each request of `run_curl` once, for at most a minute in all. It drops the objects that the API server returns.
api_send() {
  local error
  # kubectl embeds the certificate files that a kubeconfig refers to.
  [ -n "$server" ] || read_credentials <<END || {
$(run_kubectl config view --minify --flatten 2>/dev/null)
END
    echo '#problem the kubeconfig has no client certificate'
    return 1
  }
  {
    { error=$(run_curl $((60 * ${KONVERGE_PATIENCE:-1})) "$@" 2>&1 >&3); } 3>&1 ||
      printf '\n#problem %s\n' "$(printf '%s\n' "${error:-curl timed out}" | grep -v '^Warning' | head -n 1)"
  } | grep -e '^[^{]' -e '^{"kind":"Status"'
}

# read_credentials <KUBECONFIG
# Sets `server`, `ca`, `cert` and `key`. Succeeds if the kubeconfig has exactly one server and embeds a client
# certificate, as those of kubeadm do.
read_credentials() {
  local count=0 field value
  server='' ca='' cert='' key=''
  while read -r field value || [ -n "$field" ]; do
    case $field in
      server:) server=$value ;;
      certificate-authority-data:) ca=$value ;;
      client-certificate-data:) cert=$value ;;
      client-key-data:) key=$value ;;
      *) continue ;;
    esac
    count=$((count + 1))
  done
  [ "$count" = 4 ] || return 1
  [ -n "$server" ] && [ -n "$ca" ] && [ -n "$cert" ] && [ -n "$key" ] || return 1

  ca=$(printf %s "$ca" | base64 -d) &&
    cert=$(printf %s "$cert" | base64 -d) &&
    key=$(printf %s "$key" | base64 -d)
}

# read_paths QUERY PATH...
# Makes one request for all paths, and handles their responses in order.
read_paths() {
  local query="$1" body='' retry_after='' responses received now line
  shift
  request "$@"
  read_clock
  received=$now

  for line in $responses; do
    case $line in
      '#problem '*)
        printf '%s\n' "$line"
        exit 1
        ;;
      # The status ends the response to the next path.
      '#'[0-9][0-9][0-9])
        handle_response "${line#?}" "$1"
        shift
        body='' retry_after=''
        ;;
      # A header ends with a carriage return.
      [Rr]etry-[Aa]fter:*)
        retry_after=${line#*: }
        retry_after=${retry_after%?}
        ;;
      *[[:cntrl:]]) ;;
      *) body=$body$line$newline ;;
    esac
  done
}

# handle_response STATUS PATH
# Prints the result for the path, or reads it again. It uses the variables of the calling `read_paths`.
handle_response() {
  local status="$1" path="$2" token=''
  case "$status $query" in
    # The API server is overloaded or failing.
    429* | 5*)
      if await_retry "$received" "$retry_after"; then
        read_paths "$query" "$path"
        return
      fi
      ;;
    # The continue token has expired. Read the list again in one piece, as client-go's pager does.
    410*continue=*)
      pages=''
      read_paths limit=0 "$path"
      return
      ;;
    # Keep a page that has a continue token, and read the next one.
    200*)
      case $body in *'"continue":"'[!\"]*) token=$(print_continue_token "$body") ;; esac
      if [ -n "$token" ]; then
        pages="$pages$body#page$newline"
        page_count=$((page_count + 1))
        if [ "$page_count" -ge "$max_pages" ]; then
          echo "#problem GET $path: the list has more than $max_pages pages"
          exit 1
        fi
        read_paths "limit=$page_size&continue=$token" "$path"
        return
      fi
      ;;
  esac

  # This is the last response. An error discards the earlier pages.
  [ "$status" = 200 ] || pages=''
  printf '%s%s#%s %s\n' "$pages" "$body" "$status" "$path"
  pages='' page_count=0
}

# print_continue_token BODY
# The metadata of a list precedes the items of a built-in kind, and follows those of a custom kind. sed is slow on long
# lines, so it gets only both ends.
print_continue_token() {
  local at_start='1s/^[{][^{]*"metadata":[{][^{}]*"continue":"([^"]*)".*/\1/p'
  # shellcheck disable=SC2016 # `$` is the last line.
  local at_end='$s/^.*List","metadata":[{][^{}]*"continue":"([^"]*)"[^{}]*[}][}]$/\1/p'
  {
    printf '%.4096s\n' "$1"
    printf %s "$1" | tail -c 4096
  } | sed -nE -e "$at_start" -e "$at_end" | head -n 1
}

# await_retry RECEIVED RETRY_AFTER
# Waits before a retry, or fails if the time for retries would run out.
await_retry() {
  local received="$1" delay="$2" limit=20 now

  # Retry for 20 s after the first failure if the server has asked for it, and otherwise each second for 5 s.
  case $delay in '' | 0* | *[!0-9]*) delay=1 limit=5 ;; esac
  limit=$((limit * ${KONVERGE_PATIENCE:-1}))

  # The responses of one request were received at the same time, so their delays do not add up.
  read_clock
  [ $((now - received)) -le "$delay" ] || return 0

  first_failure=${first_failure:-$now}
  [ "$delay" -le $((first_failure + limit - now)) ] && sleep "$delay"
}

# Sets the caller's `now` to the uptime in seconds.
read_clock() {
  IFS=. read -r now _ </proc/uptime
}

# request PATH...
# Reads the paths with the caller's `query`, and sets its `responses`. Each response ends with the line `#STATUS`.
request() {
  local path
  for path; do
    shift
    case $path in
      *'?'*) set -- "$@" "$path&$query" ;;
      *) set -- "$@" "$path?$query" ;;
    esac
  done

  # kubectl takes over if curl fails or cannot use the kubeconfig.
  if [ -z "$server" ] || ! responses=$(with_curl "$@" 2>/dev/null); then
    responses=$(with_kubectl "$@")
  fi
}

# with_curl PATH...
# curl before 7.84 can print Retry-After only together with all other headers.
with_curl() {
  local path section="include${newline}header = \"Accept: $accept\""
  for path; do section="$section${newline}url = \"${server%/}/${path#/}\""; done
  run_curl '' 20 "$section"
}

# run_curl TOTAL_SECONDS SECONDS SECTION...
# Runs sections of curl's configuration over one connection, until a request has no response within SECONDS. Neither they
# nor the key are in the arguments of a process. The API server would indent its JSON for the user agent `curl`.
run_curl() {
  local total="$1" seconds="$2" separator='' section
  shift 2
  for section; do
    printf '%s\n' "$separator" "$section" globoff 'user-agent = konverge' 'noproxy = "*"' \
      "connect-timeout = $((3 * ${KONVERGE_PATIENCE:-1}))" "max-time = $((seconds * ${KONVERGE_PATIENCE:-1}))" \
      'write-out = "\n#%{http_code}\n"' 'cacert = /dev/fd/4' 'cert = /dev/fd/5' 'key = /dev/fd/6'
    separator=next
  done | ${total:+timeout} ${total:+"$total"} curl -q -sS --fail-early -K - 4<<CA 5<<CERT 6<<KEY
$ca
CA
$cert
CERT
$key
KEY
}

# with_kubectl PATH...
# Prints the line `#problem TEXT`, and stops, if the API server cannot be asked.
with_kubectl() {
  local path error status
  if ! command -v kubectl >/dev/null; then
    echo '#problem kubectl is not installed'
    return
  fi

  for path; do
    # Print the body, and capture the error.
    { error=$(run_kubectl get --raw "$path" 2>&1 >&3); } 3>&1 && error=none

    # kubectl prints the reason of a Status instead of its code.
    case $error in
      none) status=200 ;;
      *'(BadRequest)'*) status=400 ;;
      *'(Forbidden)'*) status=403 ;;
      *'(NotFound)'*) status=404 ;;
      *'(Expired)'* | *'(Gone)'*) status=410 ;;
      *'(TooManyRequests)'*) status=429 ;;
      *'(ServiceUnavailable)'*) status=503 ;;
      *'Error from server'*) status=500 ;;
      *)
        printf '\n#problem %s\n' "$(printf '%s\n' "${error:-kubectl timed out}" | tail -n 1)"
        return
        ;;
    esac
    [ "$status" = 200 ] || printf '%s\n' "$error" | tail -n 1
    printf '\n#%s\n' "$status"
  done
}
