# shellcheck shell=sh
# Compares a file of authorized keys with what sshd does for the user.

# print_sshd_findings PASSWD_ENTRY FILE
# FILE is empty for ~/.ssh/authorized_keys. It prints:
#   unread SETTING              sshd does not read the file.
#   key FINGERPRINT own PATH    Another file that sshd reads has this key.
#   key FINGERPRINT shared PATH The same, for a link or a file that sshd also reads for other users.
#   unsafe HOME                 sshd ignores the file, because others can write to the home.
#   closed HOME                 The user cannot enter the home, and sshd reads the file as the user.
#   disabled                    sshd accepts no keys.
#   locked                      sshd refuses the user, whose password is locked.
print_sshd_findings() {
  local user="${1%%:*}" home="${1%:*}" uid config setting pattern scope is_read=
  home=${home##*:}
  local managed="${2:-${home%/}/.ssh/authorized_keys}"
  uid=$(id -u -- "$user") || return 0
  config=$(print_sshd_config "$user"; list_connections | while read -r spec; do print_sshd_config "$user$spec"; done)
  setting=$(printf '%s\n' "$config" | awk '$1 == "authorizedkeysfile" {
    for (i = 2; i <= NF; i++) if (!seen[$i]++) printf "%s%s", (n++ ? " " : ""), $i }')

  # If sshd cannot tell, as without root, only its second default file is examined.
  if [ ! "$setting" ]; then
    if [ ! "$2" ] && command -v sshd >/dev/null; then print_keys own "${home%/}/.ssh/authorized_keys2"; fi
    return 0
  fi

  set -f
  for pattern in $setting; do
    case $pattern in *%[huU]* | [!/]*) scope=own ;; *) scope=shared ;; esac
    examine_files "$scope" "$(expand_tokens "$pattern" "$user" "$uid" "$home")" "$managed" && is_read=1
  done
  [ "$is_read" ] || printf 'unread %s\n' "$setting"

  case $config in *'pubkeyauthentication yes'*) ;; *'pubkeyauthentication no'*) echo disabled ;; esac
  if refuses_locked "$config" && getent shadow -- "$user" | grep -q '^[^:]*:!'; then echo locked; fi
  case $uid:$managed in [1-9]*:"${home%/}"/*)
    # shellcheck disable=SC2012 # Only ls shows whether a directory has an ACL.
    case $(ls -ldnL "$home" | awk '{ print $1, $3 }') in d???------[!+]0 | d???------.\ 0) printf 'closed %s\n' "$home" ;; esac ;;
  esac
  case $config in *'strictmodes yes'*) ;; *) return 0 ;; esac
  case $managed in "${home%/}"/*) is_safe_home "$user" "$uid" "$home" || printf 'unsafe %s\n' "$home" ;; esac
}

# list_connections
# For each Match line that depends on the connection, prints the part of `sshd -C` that meets it: `,addr=10.0.0.0`.
list_connections() {
  cat /etc/ssh/sshd_config /etc/ssh/sshd_config.d/* | awk '
    BEGIN { name["address"] = "addr"; name["host"] = "host"; name["localaddress"] = "laddr"; name["localport"] = "lport" }
    tolower($1) == "match" {
      spec = ""
      for (i = 2; i < NF; i += 2) {
        if (!(tolower($i) in name)) continue
        value = $(i + 1)
        gsub(/"|![^,]*,?/, "", value); sub("[,/].*", "", value); gsub(/[*?]/, "1", value)
        spec = spec "," name[tolower($i)] "=" value
      }
      if (spec != "" && !seen[spec]++) print spec
    }'
}

# expand_tokens PATTERN USER UID HOME
# Prints the absolute path for a word of AuthorizedKeysFile (sshd_config(5)).
expand_tokens() {
  local pattern="$1" path=
  while :; do
    case $pattern in *%?*) path=$path${pattern%%\%*} pattern=${pattern#*%} ;; *) break ;; esac
    case $pattern in h*) path=$path$4 ;; u*) path=$path$2 ;; U*) path=$path$3 ;; *) path=$path% ;; esac
    pattern=${pattern#?}
  done
  path=$path$pattern
  case $path in /*) ;; \~/*) path=$4/${path#??} ;; *) path=${4%/}/$path ;; esac
  printf '%s\n' "$path"
}

# examine_files SCOPE PATH MANAGED
# Prints the keys in PATH, which may have wildcards. Succeeds if it leads to the file MANAGED, whose keys are left out.
examine_files() (
  IFS='' result=1 managed=$(readlink -f "$3" || echo "$3")
  set +f
  for path in $2; do
    if [ "$(readlink -f "$path" || echo "$path")" = "$managed" ]; then result=0; else print_keys "$1" "$path"; fi
  done
  exit "$result"
)

# print_keys SCOPE PATH
print_keys() {
  local scope="$1" sum
  [ -f "$2" ] || return 0
  [ ! -h "$2" ] || scope=shared
  timeout 10 ssh-keygen -l -E sha256 -f "$2" | while IFS=' ' read -r _ sum _; do
    printf 'key %s %s %s\n' "$sum" "$scope" "$2"
  done
}

# print_sshd_config USER[,CONNECTION]
# It prints nothing if sshd cannot tell. From OpenSSH 10.4, the keywords are in mixed case.
print_sshd_config() {
  sshd -T -C "user=$1" | awk '{ print tolower($1) substr($0, length($1) + 1) }'
}

# refuses_locked CONFIG
# Without PAM, sshd refuses every login of a user whose password starts with `!`, also by key (sshd(8)).
refuses_locked() {
  case $1 in '' | *'usepam yes'*) return 1 ;; esac
}

# is_safe_home USER UID HOME
# The sshd of Debian accepts a home that the user's own group can write to.
is_safe_home() {
  local found
  found=$(stat -L -c '%A %u %G' "$3") || return 0
  case ${found#* } in "0 "* | "$2 "*) ;; *) return 1 ;; esac
  case $found in
    ????????w*) return 1 ;;
    ?????w*) [ -e /etc/debian_version ] && [ "${found##* }" = "$1" ] ;;
  esac
}
