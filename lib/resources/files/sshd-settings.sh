# shellcheck shell=sh
# Asks sshd whether the global settings of one of its files are in force. Settings reach sshd on standard input, and no
# value but `yes` and `no` is printed, because one may be a secret.

# print_sshd_settings CONFIG FILE
# CONFIG is the main file. It prints nothing on a host without sshd. Otherwise:
#   sshd-present
#   sshd-invalid NUMBER PATH                 sshd rejects this line.
#   sshd-read PASS NUMBER KEYWORD FLAG PATH  sshd has read this global setting. In pass 2, it is below `Match all`.
#   sshd-named                               An Include names exactly FILE.
#   sshd-own NUMBER KEYWORD FLAG             A global setting of FILE.
#   sshd-differs NUMBER KEYWORD...           If that line counted, sshd would have other values for these keywords.
print_sshd_settings() {
  local config="$1" file="$2" mode=-T trace own actual together='' candidate group number keyword text
  command -v sshd >/dev/null && [ -f "$file" ] && [ -r "$file" ] || return 0
  echo sshd-present

  own=$(list_global_settings <"$file")
  printf '%s\n' "$own" | awk '$1 { print "sshd-own", $1, $2, ($NF ~ /^(yes|no)$/ && NF == 4 ? $NF : "-") }'

  # -G, from OpenSSH 9.3, needs neither a host key nor the directory that sshd's unit creates.
  if ! actual=$(sshd -T -f "$config"); then
    if actual=$(sshd -G -f "$config"); then mode=-G; fi
  fi
  trace=$(sshd "$mode" -ddd -f "$config" 2>&1 >/dev/null | tr -d '\r' | read_sshd_trace "$config" "$file")
  if [ -z "$actual" ]; then
    printf '%s\n' "$trace"
    return 0
  fi
  printf '%s\n' "$trace" | grep -v '^sshd-invalid'

  # Most settings have no rival, and one call proves all of them.
  candidate=$(printf '%s\n' "$trace" "$own" | awk '
    $1 == "sshd-read" { count[$4]++ }
    $1 + 0 { print (count[$2] > 1 || $2 == "subsystem" ? "alone" : "together"), $0 }')
  text=$(printf '%s\n' "$candidate" | sed -n 's/^together [^ ]* [^ ]* //p')
  if text=$(printf '%s\n' "$text" | cat - "$config" | sshd "$mode" -f /dev/stdin) &&
    [ -z "$(list_new_keywords "$actual" "$text")" ]; then
    together=proven
  fi

  printf '%s\n' "$candidate" | while read -r group number keyword text; do
    if [ -z "$number" ] || [ "$group$together" = togetherproven ]; then continue; fi
    # The first line for a keyword wins, unless another follows `Match all`.
    if printf '%s\n' "$trace" | grep -q "^sshd-read 2 [0-9]* $keyword "; then
      text=$({ printf '%s\n' "$text"; printf '%s\n' "$actual" | grep -i '^hostkey '; } |
        sshd "$mode" -f /dev/stdin | grep -i "^$keyword ")
    else
      text=$(printf '%s\n' "$text" | cat - "$config" | sshd "$mode" -f /dev/stdin)
    fi
    text=$(list_new_keywords "$actual" "$text")
    [ -z "$text" ] || printf 'sshd-differs %s%s\n' "$number" "$text"
  done
}

# list_new_keywords OLD NEW
# Prints the keywords of the rows that only the dump NEW has, each after a space.
list_new_keywords() {
  printf '%s\n' "$1" -- "$2" | awk '$0 == "--" { is_new = 1; next } !is_new { old[$0] } NF && !($0 in old) { printf " %s", tolower($1) }'
}

# Prints `NUMBER KEYWORD KEYWORD VALUE` for each setting that no Match limits. The first keyword is in lower case.
list_global_settings() {
  tr -d '\r' | awk '{
    sub(/^[ \t]+/, "")
    if (!match($0, /^[A-Za-z0-9]+[ \t=]+/)) next
    value = substr($0, RLENGTH + 1); name = $0; sub(/[ \t=].*/, "", name); keyword = tolower(name)
    if (keyword == "match") is_limited = tolower(value) !~ /^all[ \t]*(#|$)/
    else if (!is_limited && keyword != "include") print NR, keyword, name, value
  }'
}

# read_sshd_trace CONFIG FILE
# Converts the messages of `sshd -T -ddd`.
read_sshd_trace() {
  awk -v config="$1" -v file="$2" '
    /^debug2: .* config reprocess config / { is_again = 1 }
    /^debug2: .*: new include / && $NF == file { print "sshd-named" }
    /^debug3: / && match($0, /:[0-9]+ setting /) {
      path = substr($0, 9, RSTART - 9); if (path == "reprocess config") path = config
      count = split(substr($0, RSTART + 1), word, " ")
      flag = count == 4 && word[4] ~ /^(yes|no)$/ ? word[4] : "-"
      print "sshd-read", is_again + 1, word[1], tolower(word[3]), flag, path
    }
    /^\// && !/Deprecated|Unsupported option|[Ii]gnoring/ && match($0, /:? line [0-9]+:/) {
      number = substr($0, RSTART, RLENGTH); gsub(/[^0-9]/, "", number)
      print "sshd-invalid", number, substr($0, 1, RSTART - 1)
    }'
}
