# shellcheck shell=sh
# Compares a file of authorized keys with what sshd does for the user.
#
# The caller defines this function:
#   belongs_to_root PATH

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
  [ "$1" ] || return 0
  local user="${1%%:*}" uid="${1#*:*:}" home="${1%:*}" pattern expanded scope is_read=
  uid=${uid%%:*} home=${home##*:}
  local managed="${2:-${home%/}/.ssh/authorized_keys}"
  [ "$is_config_shared" ] || read_sshd_config "$user"

  # If sshd cannot tell, as without root, only its second default file is examined.
  if [ ! "$setting" ]; then
    if [ ! "$2" ] && command -v sshd >/dev/null; then print_keys own "${home%/}/.ssh/authorized_keys2"; fi
    return 0
  fi

  set -f
  for pattern in $setting; do
    case $pattern in *%[huU]* | [!/]*) scope=own ;; *) scope=shared ;; esac
    expand_tokens "$pattern" "$user" "$uid" "$home"
    examine_files "$scope" "$expanded" "$managed" && is_read=1
  done
  [ "$is_read" ] || printf 'unread %s\n' "$setting"

  case $config in *'pubkeyauthentication yes'*) ;; *'pubkeyauthentication no'*) echo disabled ;; esac
  if refuses_locked "$config" && getent shadow -- "$user" | grep -q '^[^:]*:!'; then echo locked; fi
  case $uid:$managed in [1-9]*:"${home%/}"/*)
    # Only ls shows whether a directory has an ACL.
    belongs_to_root "$home" && case $(ls -ldL "$home") in d???------[.\ ]*) printf 'closed %s\n' "$home" ;; esac ;;
  esac
  case $config in *'strictmodes yes'*) ;; *) return 0 ;; esac
  case $managed in "${home%/}"/*) is_safe_home "$user" "$uid" "$home" || printf 'unsafe %s\n' "$home" ;; esac
}

# read_sshd_config USER
# Sets `config` to the user's settings for each kind of connection, and `setting` to the words of AuthorizedKeysFile.
read_sshd_config() {
  config=$(print_sshd_config "$1"; list_connections | while read -r spec; do print_sshd_config "$1$spec"; done)
  setting=$(printf '%s\n' "$config" | awk '$1 == "authorizedkeysfile" {
    for (i = 2; i <= NF; i++) if (!seen[$i]++) printf "%s%s", (n++ ? " " : ""), $i }')
}

# share_sshd_config
# Reads the settings once for all later calls of print_sshd_findings, unless they may differ between users.
share_sshd_config() {
  if command -v sshd >/dev/null && may_match_users; then return 0; fi
  read_sshd_config root
  is_config_shared=1
}

# may_match_users
# Fails if no Match line names a user or a group. The debug output of sshd lists each file that it includes.
may_match_users() (
  files=$(sshd -T -dd -C user=root 2>&1 | tr -d '\r' | sed -n 's/^debug2: load_server_config: filename //p')
  [ "$files" ] || exit 0
  printf '%s\n' "$files" | while IFS= read -r file; do
    grep -qiE '^[^#]*match.*(user|group)' "$file"
    [ $? -eq 1 ] || echo "$file"
  done | grep -q .
)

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
# Sets the caller's `expanded` to the absolute path for a word of AuthorizedKeysFile (sshd_config(5)).
expand_tokens() {
  local pattern="$1" path=
  while :; do
    case $pattern in *%?*) path=$path${pattern%%\%*} pattern=${pattern#*%} ;; *) break ;; esac
    case $pattern in h*) path=$path$4 ;; u*) path=$path$2 ;; U*) path=$path$3 ;; *) path=$path% ;; esac
    pattern=${pattern#?}
  done
  path=$path$pattern
  case $path in /*) ;; \~/*) path=$4/${path#??} ;; *) path=${4%/}/$path ;; esac
  expanded=$path
}

# examine_files SCOPE PATH MANAGED
# Prints the keys in PATH, which may have wildcards. Succeeds if it leads to the file MANAGED, whose keys are left out.
examine_files() {
  local IFS='' path result=1
  set +f
  for path in $2; do
    if is_same_path "$path" "$3"; then result=0; else print_keys "$1" "$path"; fi
  done
  return "$result"
}

# is_same_path PATH PATH
# The file need not exist. Only a link can lead to a file with another name.
is_same_path() {
  [ "$1" != "$2" ] || return 0
  [ "${1##*/}" = "${2##*/}" ] || [ -h "$1" ] || [ -h "$2" ] || return 1
  [ "$(readlink -f "$1" || echo "$1")" = "$(readlink -f "$2" || echo "$2")" ]
}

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
