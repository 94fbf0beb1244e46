// Reads the Kubernetes API with curl, at a fraction of the cost of kubectl. Like kubectl, it retries and pages.
// See https://kubernetes.io/docs/reference/using-api/api-concepts/#retrieving-large-results-sets-in-chunks

import { type Script, sh } from '../../lib/script/sh.ts';
import { scaledTimeout } from '../../lib/script/timeout.ts';

/** Succeeds if the kubeconfig has exactly one server and embeds a client certificate, as those of kubeadm do. */
const readCredentials = sh`read_credentials() {
  count=0 server= ca= cert= key=
  while read -r field value || [ -n "$field" ]; do
    case $field in
      server:) server=$value ;;
      certificate-authority-data:) ca=$value ;;
      client-certificate-data:) cert=$value ;;
      client-key-data:) key=$value ;;
      *) continue ;;
    esac
    count=$((count + 1))
  done <"$kubeconfig"
  [ "$count" = 4 ] && [ -n "$server" ] && [ -n "$ca" ] && [ -n "$cert" ] && [ -n "$key" ] || return
  ca=$(printf %s "$ca" | base64 -d) && cert=$(printf %s "$cert" | base64 -d) && key=$(printf %s "$key" | base64 -d)
}`;

/** The same as kubectl's. A limit also lets the API server list from etcd while its cache is not ready. */
const pageSize = 500;
const maxPages = 400;

/** For how many seconds after the first 429 or 5xx a call retries, if the response has a Retry-After header or none. */
const retrySeconds = { requested: 20, other: 5 };

// The API server indents its JSON for the user agent `curl`. Versions before 7.84 print headers only all together.
const withCurl = sh`with_curl() {
  for path; do printf 'url = "%s/%s"\n' "\${server%/}" "\${path#/}"; done |
    curl -q -gsi -K - -A konverge -H "Accept: $accept" --noproxy '*' --fail-early -w '\n#%{http_code}\n' \
      --connect-timeout ${scaledTimeout(3)} --max-time ${scaledTimeout(20)} \
      --cacert /dev/fd/4 --cert /dev/fd/5 --key /dev/fd/6 4<<CA 5<<CERT 6<<KEY
$ca
CA
$cert
CERT
$key
KEY
}`;

// kubectl prints the reason of a Status instead of its code.
const withKubectl = (kubectl: Script): Script => sh`with_kubectl() {
  command -v kubectl >/dev/null || { echo '#problem kubectl is not installed'; return; }
  for path; do
    { error=$(${kubectl} get --raw "$path" 2>&1 >&3); } 3>&1 && error=none
    case $error in
      none) status=200 ;;
      *'(BadRequest)'*) status=400 ;;
      *'(Forbidden)'*) status=403 ;;
      *'(NotFound)'*) status=404 ;;
      *'(Expired)'* | *'(Gone)'*) status=410 ;;
      *'(TooManyRequests)'*) status=429 ;;
      *'(ServiceUnavailable)'*) status=503 ;;
      *'Error from server'*) status=500 ;;
      *) printf '\n#problem %s\n' "$(printf '%s\n' "\${error:-kubectl timed out}" | tail -n 1)"; return ;;
    esac
    [ $status = 200 ] || printf '%s\n' "$error" | tail -n 1
    printf '\n#%s\n' $status
  done
}`;

/** `request QUERY PATH…` sets `$responses`. */
const request = sh`request() {
  query=$1; shift
  for path; do
    shift
    case $path in *'?'*) set -- "$@" "$path&$query" ;; *) set -- "$@" "$path?$query" ;; esac
  done
  [ -n "$server" ] && responses=$(with_curl "$@" 2>/dev/null) || responses=$(with_kubectl "$@")
}`;

/**
 * `await_retry RECEIVED` waits until `$delay` seconds have passed since that time, or fails if the time for retries would
 * run out. The responses of one request have the same time, so that their delays do not add up.
 */
const awaitRetry = sh`read_clock() { IFS=. read -r now _ </proc/uptime; }
await_retry() {
  case $delay in
    '' | 0* | *[!0-9]*) delay=1 limit=${scaledTimeout(retrySeconds.other)} ;;
    *) limit=${scaledTimeout(retrySeconds.requested)} ;;
  esac
  read_clock
  [ $((now - $1)) -le "$delay" ] || return 0
  [ "$delay" -le $((\${first_failure:=$now} + limit - now)) ] && sleep "$delay"
}`;

/** The metadata of a list precedes the items of a built-in kind, and follows those of a custom kind. sed is slow on long lines. */
const printContinueToken = sh`{ printf '%.4096s\n' "$body"; printf %s "$body" | tail -c 4096; } | sed -nE \
  -e '1s/^[{][^{]*"metadata":[{][^{}]*"continue":"([^"]*)".*/\1/p' \
  -e '$s/^.*List","metadata":[{][^{}]*"continue":"([^"]*)"[^{}]*[}][}]$/\1/p' | head -n 1`;

/**
 * `read_paths QUERY PATH…` makes one request, and calls itself for each path that needs another. If a continue token has
 * expired, the list is read again in one piece, as client-go's pager does. A header ends with a carriage return.
 */
const readPaths = sh`read_paths() {
  local query="$1" received line body= delay=
  request "$@"; shift
  read_clock; received=$now
  for line in $responses; do
    case $line in
      '#problem '*) printf '%s\n' "$line"; exit 1 ;;
      '#'[0-9][0-9][0-9]) handle_response "\${line#?}" "$1"; shift; body= delay= ;;
      [Rr]etry-[Aa]fter:*) delay=\${line#*: }; delay=\${delay%?} ;;
      *[[:cntrl:]]) ;;
      *) body=$body$line$newline ;;
    esac
  done
}
handle_response() {
  case "$1 $query" in
    429* | 5*) if await_retry "$received"; then read_paths "$query" "$2"; return; fi ;;
    410*continue=*) pages=; read_paths limit=0 "$2"; return ;;
    200*)
      token=
      case $body in *'"continue":"'[!\"]*) token=$(${printContinueToken}) ;; esac
      if [ -n "$token" ]; then
        pages=$pages$body#page$newline page_count=$((page_count + 1))
        [ $page_count -lt ${maxPages} ] || { echo "#problem GET $2: the list has more than ${maxPages} pages"; exit 1; }
        read_paths "limit=${pageSize}&continue=$token" "$2"; return
      fi ;;
  esac
  [ "$1" = 200 ] || pages=
  printf '%s%s#%s %s\n' "$pages" "$body" "$1" "$2"
  pages= page_count=0
}`;

export interface ApiAccess {
  readonly kubeconfig: string;
  /** A URL to use instead of the server in the kubeconfig. */
  readonly server?: string;
  /** The kubectl command for the same server and credentials. */
  readonly kubectl: Script;
}

/**
 * Defines `api_read ACCEPT PATH…`, which prints each path's last response and then the line `#STATUS PATH`. The line
 * `#page` separates the pages of a list. One curl process makes all first requests, and the key reaches it on a file
 * descriptor. If curl fails or cannot use the kubeconfig, kubectl reads the paths, or the function prints the reason as
 * `#problem TEXT` and fails. It retries 429 and 5xx, so it is not meant for health endpoints such as /readyz.
 */
export const defineApiReader = ({ kubeconfig, server, kubectl }: ApiAccess): Script => sh`kubeconfig=${kubeconfig}
${readCredentials}
${withCurl}
${withKubectl(kubectl)}
${request}
${awaitRetry}
${readPaths}
if read_credentials 2>/dev/null; then server=${server ?? sh`$server`}; else server=; fi
api_read() (
  accept=$1 first_failure= pages= page_count=0 newline=${'\n'}
  shift
  IFS=$newline; set -f
  read_paths limit=${pageSize} "$@"
)`;
