// Shell functions, exactly as earlier releases had them. They are only hashed, and never run. Do not edit them.

import { sh } from '../script/sh.ts';

/** Up to 0.22. */
export const inspectPath = sh`inspect_path() {
  local reads="$1" follows="$2" found

  if [ "$follows" ] && [ -e "$p" ]; then
    enter_parent "$p"
  else
    entry=\${p##*/}
    enter_dir "\${p%/*}"
  fi || { [ $? = 67 ] && report_untrusted; echo absent; exit; }
  p=./$entry

  if [ -h "$p" ]; then echo symlink; exec readlink "$p"; fi
  if [ ! -e "$p" ]; then echo absent; exit; fi
  if [ ! "$reads" ]; then stat -c "$stat_format" "$p"; exit; fi

  found=$(stat -c "$stat_format" . "$p") || exit
  local line="\${found#*"$nl"}"
  case $line in 8*) ;; *) printf '%s\n' "$line"; exit ;; esac

  { set -f; set -- $found; set +f; }
  open_file "$entry" "$1" "$2" "$3" || { [ $? = 67 ] && report_untrusted; exit 1; }

  if [ "$file" = "$p" ]; then
    printf '%s\n' "$line"
  else
    stat -L -c "$stat_format" "$file" || exit
  fi
  p=$file
}

print_checksum() {
  local sum
  sum=$(sha256sum <"$p") || exit
  echo "$sum"
  if [ "$1" ] && [ "\${sum%% *}" != "$1" ] && [ "$(wc -c <"$p")" -le "$max_diff_bytes" ]; then
    echo content
    cat "$p"
  fi
}
report_untrusted() { printf 'untrusted\n%s' "$untrusted"; exit 0; }
nl='
' stat_format='%f %u %g %U:%G' max_diff_bytes=131072`;

/** Up to 0.18.2, and in the names of stamps up to 0.22. */
export const printAcl = sh`case $(ls -ldL "$p") in
  ??????????+*) echo acl ;;
  *) if [ -h /bin/ls ] && [ "$(getfacl -csp "$p" 2>/dev/null; getfattr -n system.posix_acl_access "$p" 2>/dev/null)" ]; then echo acl; fi ;;
esac`;

/** Up to 0.22. */
export const wgetUrl = sh`wget_url() (
  url=$1; shift
  case $url in *@*) if wget --version >/dev/null 2>&1; then printf '%s\n' "$url" | wget "$@" -i -; exit; fi ;; esac
  exec wget "$@" "$url"
)`;

/** Up to 0.12, like the four after it. */
export const safePath = sh`
distrust() { untrusted="\${PWD%/}/$1 $2"; printf '%s\n' "$untrusted" >&2; return 67; }
cd_real() { cd -P "$1" 2>/dev/null || return 70; cd -P /proc/self/cwd && [ "$PWD" = "$2" ] || return 67; }
is_private() {
  [ -O / ] || return 0
  case $2.$3.$1 in
    0.*[02468ace][014589cd]) ;;
    0.0.*[014589cd]) case $(ls -ld .) in ??????????+*) return 1 ;; esac ;;
    *) return 1 ;;
  esac
}
follow_link() {
  set -- "$1" $(stat -c '%f %u %g' . "./$1")
  if [ "$6" != 0 ] && [ "$6" != "$(id -u)" ]; then distrust "$1" "is a symlink that user $6 owns"; return; fi
  case $3.$2 in 0.4[2367abef]??) ;; *) is_private "$2" "$3" "$4" ;; esac ||
    { distrust "$1" 'is a symlink in a directory that other users can write to'; return; }
  [ -e "./$1" ] && link_target=$(readlink "./$1") || return 69
}
enter_dir() {
  cd_real "\${1:-/}" "\${1:-/}" && return
  cd /; path_rest=$1/
  while [ "$path_rest" ]; do
    path_step=\${path_rest%%/*} path_rest=\${path_rest#*/}
    case $path_step in '' | .) continue ;; ..) path_rest=\${PWD%/*}/$path_rest; cd /; continue ;; esac
    if [ -h "./$path_step" ]; then
      follow_link "$path_step" || return
      case $link_target in /*) cd / ;; esac
      path_rest=$link_target/$path_rest; continue
    fi
    [ -e "./$path_step" ] || { [ "$2" ] && (umask 022; if command -v selinuxenabled >/dev/null 2>&1 && selinuxenabled; then mkdir -pZ "./$path_step"; else mkdir -p "./$path_step"; fi); } || return 70
    [ -d "./$path_step" ] || return 69
    cd_real "./$path_step" "\${PWD%/}/$path_step" || { [ $? = 70 ] && return 70; cd /; distrust "\${1#/}" 'was replaced while in use'; return; }
  done
}
enter_parent() {
  entry=\${1##*/}
  enter_dir "\${1%/*}" || return
  [ -h "./$entry" ] || return 0
  follow_link "$entry" || return
  case $link_target in /*) ;; *) link_target=\${PWD%/}/$link_target ;; esac
  if [ -d "./$entry" ]; then entry=.; enter_dir "$link_target"; else enter_parent "$link_target"; fi
}
open_file() {
  [ -f "./$1" ] && [ ! -h "./$1" ] || return 69
  [ $# -gt 1 ] || set -- "$1" $(stat -c '%f %u %g' .)
  file=./$1
  is_private "$2" "$3" "$4" && return
  file=/proc/self/fd/7
  command exec 7<"./$1" || return 70
  set -- "$1" "$3" $(stat -L -c '%h %u' $file)
  [ -f $file ] && [ "$(readlink $file)" = "\${PWD%/}/$1" ] || { distrust "$1" 'was replaced while in use'; return; }
  [ "$3" = 1 ] || { [ "$4" = "$2" ] && [ "$2" != 0 ]; } || distrust "$1" 'is a hard link in a directory that other users can write to'
}`;

export const firstInspectPath = sh`inspect_path() {
  if [ "$2" ] && [ -e "$p" ]; then enter_parent "$p"; else entry=\${p##*/}; enter_dir "\${p%/*}"; fi ||
    { [ $? = 67 ] && { printf 'untrusted\n%s' "$untrusted"; exit 0; }; echo absent; exit; }
  p=./$entry
  if [ -h "$p" ]; then echo symlink; exec readlink "$p"; fi
  if [ ! -e "$p" ]; then echo absent; exit; fi
  if [ ! "$1" ]; then stat -c '%f %u %g %U:%G' "$p"; exit; fi
  found=$(stat -c '%f %u %g %U:%G' . "$p") || exit
  case \${found#*'
'} in 8*) ;; *) printf '%s\n' "\${found#*'
'}"; exit ;; esac
  set -f; set -- $found; set +f
  open_file "$entry" "$1" "$2" "$3" || { [ $? = 67 ] && { printf 'untrusted\n%s' "$untrusted"; exit 0; }; exit 1; }
  if [ "$file" = "$p" ]; then printf '%s\n' "\${found#*'
'}"; else stat -L -c '%f %u %g %U:%G' "$file" || exit; fi
  p=$file
}
print_checksum() {
  current=$(sha256sum <"$p") || exit
  echo "$current"
  if [ "$1" ] && [ "\${current%% *}" != "$1" ] && [ "$(wc -c <"$p")" -le 131072 ]; then echo content; cat "$p"; fi
}`;

export const rolloutCheck = sh`# Each Node that is down can hold one pod, but one pod must always run.
is_enough() { [ "$1" -gt 0 ] && [ "$1" -le "\${desired:-0}" ] && [ $(($1 + down)) -ge "$desired" ]; }
is_rolled_out() {
  while IFS=, read -r workload generation observed desired updated available replicas; do
    [ "$workload" = "$1" ] || continue
    # The counts describe the previous generation until the new one is observed.
    [ "$generation" != "$observed" ] || steps=$((steps + \${updated:-0} + \${available:-0}))
    # The available pods of a Deployment include its old ones.
    old=$((\${replicas:-\${updated:-0}} - \${updated:-0}))
    if [ "$generation" = "$observed" ] && [ $old -eq 0 ]; then
      [ "\${workload%%/*} $desired" != 'Deployment 0' ] || return 0
      is_enough "\${updated:-0}" && is_enough "\${available:-0}" && return
    fi
    echo "$workload: generation $generation, observed $observed; desired \${desired:-0}, updated \${updated:-0}, available \${available:-0}, old $old"
    return 1
  done
  echo "$1 not found in namespace" NAMESPACE
  return 1
}
code=0 steps=0
for name in WORKLOADS; do
  is_rolled_out "$name" <<END || code=1
$rows
END
done
progress $steps
exit $code`;

export const withCurl = sh`with_curl() {
  for path; do printf 'url = "%s/%s"\n' "\${server%/}" "\${path#/}"; done |
    curl -q -gsi -K - -A konverge -H "Accept: $accept" --noproxy '*' --fail-early -w '\n#%{http_code}\n' \
      --connect-timeout $((3 * \${KONVERGE_PATIENCE:-1})) --max-time $((20 * \${KONVERGE_PATIENCE:-1})) \
      --cacert /dev/fd/4 --cert /dev/fd/5 --key /dev/fd/6 4<<CA 5<<CERT 6<<KEY
$ca
CA
$cert
CERT
$key
KEY
}`;

export const apiReader = sh`read_credentials() {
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
}
${withCurl}
with_kubectl() {
  command -v kubectl >/dev/null || { echo '#problem kubectl is not installed'; return; }
  for path; do
    { error=$(KUBECTL get --raw "$path" 2>&1 >&3); } 3>&1 && error=none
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
}
request() {
  query=$1; shift
  for path; do
    shift
    case $path in *'?'*) set -- "$@" "$path&$query" ;; *) set -- "$@" "$path?$query" ;; esac
  done
  [ -n "$server" ] && responses=$(with_curl "$@" 2>/dev/null) || responses=$(with_kubectl "$@")
}
read_clock() { IFS=. read -r now _ </proc/uptime; }
await_retry() {
  case $delay in
    '' | 0* | *[!0-9]*) delay=1 limit=$((5 * \${KONVERGE_PATIENCE:-1})) ;;
    *) limit=$((20 * \${KONVERGE_PATIENCE:-1})) ;;
  esac
  read_clock
  [ $((now - $1)) -le "$delay" ] || return 0
  [ "$delay" -le $((\${first_failure:=$now} + limit - now)) ] && sleep "$delay"
}
read_paths() {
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
      case $body in *'"continue":"'[!\"]*) token=$({ printf '%.4096s\n' "$body"; printf %s "$body" | tail -c 4096; } | sed -nE \
  -e '1s/^[{][^{]*"metadata":[{][^{}]*"continue":"([^"]*)".*/\1/p' \
  -e '$s/^.*List","metadata":[{][^{}]*"continue":"([^"]*)"[^{}]*[}][}]$/\1/p' | head -n 1) ;; esac
      if [ -n "$token" ]; then
        pages=$pages$body#page$newline page_count=$((page_count + 1))
        [ $page_count -lt 400 ] || { echo "#problem GET $2: the list has more than 400 pages"; exit 1; }
        read_paths "limit=500&continue=$token" "$2"; return
      fi ;;
  esac
  [ "$1" = 200 ] || pages=
  printf '%s%s#%s %s\n' "$pages" "$body" "$1" "$2"
  pages= page_count=0
}
if read_credentials 2>/dev/null; then server=SERVER; else server=; fi
api_read() (
  accept=$1 first_failure= pages= page_count=0 newline='
'
  shift
  IFS=$newline; set -f
  read_paths limit=500 "$@"
)`;

/** The part after `with_curl`, up to 0.6.1. */
export const firstApiReader = sh`with_kubectl() {
  command -v kubectl >/dev/null || { echo '#problem kubectl is not installed'; return 1; }
  for path; do
    { error=$(kubectl --kubeconfig "$kubeconfig" --cache-dir /proc/konverge --request-timeout $((15 * \${KONVERGE_PATIENCE:-1}))s get --raw "$path" 2>&1 >&3); } 3>&1 && error=none
    case $error in
      none) status=200 ;;
      *'(NotFound)'*) status=404 ;;
      *'Error from server'*) status=500; printf '%s\n' "$error" | tail -n 1 ;;
      *) printf '\n#problem %s\n' "$(printf '%s\n' "$error" | tail -n 1)"; return 1 ;;
    esac
    printf '\n#%s %s\n' "$status" "$path"
  done
}
if read_credentials 2>/dev/null; then server=$server; else server=; fi
api_read() {
  if [ -n "$server" ] && with_curl "$@" 2>/dev/null; then return; fi
  shift
  printf '\n#kubectl\n'
  with_kubectl "$@"
}`;
