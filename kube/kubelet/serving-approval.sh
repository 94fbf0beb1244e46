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

# Prints `request NAME NODE ALT_NAMES` for each pending request that a node has made. Fails if kubectl does.
list_pending_requests() {
  local signer='.spec.signerName=="kubernetes.io/kubelet-serving"'
  local row='{.metadata.name} {.spec.username} {.status.conditions[0].type}|{.spec.request}{"\n"}'
  local rows name node encoded
  rows=$(k get csr -o "jsonpath={range .items[?(@$signer)]}$row{end}") || return

  # A pending request has no condition, so nothing precedes its `|`.
  printf '%s\n' "$rows" | sed -n 's/^\([^ ]*\) system:node:\([^ ]*\) |/\1 \2 /p' |
    while read -r name node encoded; do
      printf 'request %s %s %s\n' "$name" "$node" "$(print_alt_names "$encoded" 2>/dev/null)"
    done
}

# print_alt_names BASE64
# Prints the subject alternative names of a request on one line, or nothing if it cannot be read.
print_alt_names() {
  printf %s "$1" | base64 -d | openssl req -noout -text | sed -n '/Subject Alternative Name/{n;p;}' | tr '\n' ,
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
