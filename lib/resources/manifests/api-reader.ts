// Reads the Kubernetes API with curl, at a fraction of the cost of kubectl.

import { type Script, sh } from '../../script/sh.ts';
import { scaledTimeout } from '../../script/timeout.ts';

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

// The API server indents its JSON for the user agent `curl`.
const withCurl = sh`with_curl() {
  accept=$1; shift
  for path; do printf 'url = "%s/%s"\n' "\${server%/}" "\${path#/}"; done |
    curl -q -gs -K - -A konverge -H "Accept: $accept" --noproxy '*' --fail-early -w '\n#%{http_code} %{url_effective}\n' \
      --connect-timeout ${scaledTimeout(3)} --max-time ${scaledTimeout(20)} \
      --cacert /dev/fd/4 --cert /dev/fd/5 --key /dev/fd/6 4<<CA 5<<CERT 6<<KEY
$ca
CA
$cert
CERT
$key
KEY
}`;

const withKubectl = (kubectl: Script): Script => sh`with_kubectl() {
  command -v kubectl >/dev/null || { echo '#problem kubectl is not installed'; return 1; }
  for path; do
    { error=$(${kubectl} get --raw "$path" 2>&1 >&3); } 3>&1 && error=none
    case $error in
      none) status=200 ;;
      *'(NotFound)'*) status=404 ;;
      *'Error from server'*) status=500; printf '%s\n' "$error" | tail -n 1 ;;
      *) printf '\n#problem %s\n' "$(printf '%s\n' "$error" | tail -n 1)"; return 1 ;;
    esac
    printf '\n#%s %s\n' "$status" "$path"
  done
}`;

export interface ApiAccess {
  readonly kubeconfig: string;
  /** A URL to use instead of the server in the kubeconfig. */
  readonly server?: string;
  /** The kubectl command for the same server and credentials. */
  readonly kubectl: Script;
}

/**
 * Defines `api_read ACCEPT PATH…`, which prints each response and then the line `#STATUS URL`. One curl process makes all
 * requests, and the key reaches it on a file descriptor. If curl fails or cannot use the kubeconfig, the line `#kubectl`
 * follows, and kubectl reads every path again or reports the reason as `#problem TEXT`.
 */
export const defineApiReader = ({ kubeconfig, server, kubectl }: ApiAccess): Script => sh`kubeconfig=${kubeconfig}
${readCredentials}
${withCurl}
${withKubectl(kubectl)}
if read_credentials 2>/dev/null; then server=${server ?? sh`$server`}; else server=; fi
api_read() {
  if [ -n "$server" ] && with_curl "$@" 2>/dev/null; then return; fi
  shift
  printf '\n#kubectl\n'
  with_kubectl "$@"
}`;
