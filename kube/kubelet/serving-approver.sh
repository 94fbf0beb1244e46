# shellcheck shell=sh
# Approves the requests for kubelet serving certificates by the rule of serving-requests.ts. It compares DER, because a
# name with a comma or a line break could hide another one in the text that openssl prints.
#
# The caller defines these functions:
#   k ARGUMENT...           Runs kubectl as cluster admin.
#   list_pending_requests   See serving-approval.sh.
#   own_names NODE          Prints the GeneralNames that the node may use, in hexadecimal.

# print_alt_names BASE64
# Prints the extension subjectAltName of a request in hexadecimal. Fails unless that is one PEM block with one such extension.
print_alt_names() {
  local begin='-----BEGIN CERTIFICATE REQUEST-----' end='-----END CERTIFICATE REQUEST-----' pem body fields
  pem=$(printf %s "$1" | base64 -d) || return 1
  case $pem in
    "$begin"*"$end") body=${pem#"$begin"} ;;
    *) return 1 ;;
  esac
  body=$(printf %s "${body%"$end"}" | tr -d '\n')
  case $body in
    *[!A-Za-z0-9+/=]*) return 1 ;;
  esac

  fields=$(printf %s "$body" | base64 -d | openssl asn1parse -inform DER) || return 1
  [ "$(printf '%s\n' "$fields" | grep -ac 'Subject Alternative Name')" = 1 ] || return 1
  printf '%s\n' "$fields" | sed -n '/Subject Alternative Name/{n;s/^.* OCTET STRING  *\[HEX DUMP\]:\([0-9A-F]*\)$/\1/p;}'
}

# has_only_own_names NODE HEX
has_only_own_names() {
  local rest='' before name
  # Remove the header of the SEQUENCE.
  case $2 in
    30[0-7]*) rest=${2#????} ;;
    3081*) rest=${2#??????} ;;
    3082*) rest=${2#????????} ;;
  esac
  [ -n "$rest" ] || return 1

  while [ -n "$rest" ]; do
    before=$rest
    for name in $(own_names "$1"); do
      rest=${rest#"$name"}
    done
    [ "$rest" != "$before" ] || return 1
  done
}

# Every other request stays pending, because another approver may accept it.
approve_own_requests() {
  local requests name node encoded alt_names
  requests=$(list_pending_requests) || return 1
  printf '%s\n' "$requests" | {
    local code=0
    while read -r _ name node encoded; do
      [ -n "$name" ] || continue
      if alt_names=$(print_alt_names "$encoded" 2>/dev/null) && has_only_own_names "$node" "$alt_names"; then
        k certificate approve "$name" </dev/null || code=1
      else
        echo "not approving $name of $node"
      fi
    done
    [ "$code" = 0 ]
  }
}
