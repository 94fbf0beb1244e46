# shellcheck shell=sh
# Lists and approves the requests for kubelet serving certificates. serving-requests.ts decides which to approve.
#
# The caller defines these functions:
#   k ARGUMENT...               Runs kubectl as cluster admin.
#   has_signed_certificate IP   Succeeds if that kubelet presents a certificate of the cluster CA.

# list_unsigned NODE=IP...
# Prints the nodes whose kubelet has no such certificate.
list_unsigned() {
  local node
  for node; do
    has_signed_certificate "${node#*=}" || echo "${node%%=*}"
  done
}

# Prints `request NAME NODE BASE64` for each pending request that a node has made. Fails if kubectl does.
list_pending_requests() {
  local is_serving='eq .spec.signerName "kubernetes.io/kubelet-serving"'
  local row='{{printf "%q %q" .metadata.name .spec.username}} {{range .status.conditions}}{{.type}}{{end}}|{{.spec.request}}'
  local name='"\([A-Za-z0-9][A-Za-z0-9._-]*\)"' node='"system:node:\([A-Za-z0-9._-]*\)"' rows

  # A node chooses the name of its request. With a line break, that could forge a row, so names are quoted.
  rows=$(k get csr -o "go-template={{range .items}}{{if $is_serving}}$row{{\"\\n\"}}{{end}}{{end}}") || return

  # Only plain names count. A pending request has no condition, so nothing precedes its `|`.
  printf '%s\n' "$rows" | sed -n "s/^$name $node |/request \\1 \\2 /p"
}

# approve_requests APPROVED REFUSED
# Approves the pending requests that APPROVED lists, and prints those that are in neither list.
approve_requests() {
  local approved="$1" refused="$2" name details
  list_pending_requests | while read -r _ name details; do
    case " $refused " in
      *" $name "*) continue ;;
    esac
    case " $approved " in
      *" $name "*) k certificate approve "$name" </dev/null >/dev/null || exit 1 ;;
      *) printf 'request %s %s\n' "$name" "$details" ;;
    esac
  done
}
