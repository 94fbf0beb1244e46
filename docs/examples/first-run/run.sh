#!/bin/sh
# Runs the playbook of this folder against this machine, in a temporary folder that is deleted at the end.
# With arguments, it runs `konverge site` once with those flags.
set -eu

example=$(cd "$(dirname "$0")" && pwd -P)
package=$(cd "$example/../../.." && pwd -P)

fail() {
  printf '%s\nfix: %s\n' "$1" "$2" >&2
  exit 3
}

# For root, konverge keeps its state in fixed places. Another user's state can go to the temporary folder.
drop_root() {
  as_nobody='setpriv --reuid=65534 --regid=65534 --clear-groups'
  # shellcheck disable=SC2016 # The inner shell expands these words.
  if $as_nobody sh -c 'node --version && test -r "$0" && test -w "${TMPDIR:-/tmp}"' "$package/dist/program.js" >/dev/null 2>&1; then
    cd /
    exec $as_nobody sh "$example/run.sh" "$@"
  fi
  echo 'Running as root: konverge keeps its lock in /run and its state in /var/lib/konverge.' >&2
}

# Copies the example, links konverge into it, and writes an outdated configuration file.
create_project() {
  cp -R "$example/hosts.ts" "$example/group_vars" "$example/playbooks" "$example/roles" .
  chmod -R u+w .
  mkdir app node_modules tmp
  ln -s "$package" node_modules/konverge
  echo '{ "type": "module" }' >package.json
  printf 'dir: |-\n  %s/app\n' "$folder" >>group_vars/all.yaml
  printf 'host = 127.0.0.1\nport = 80\n' >app/app.conf
  chmod 664 app/app.conf
  # A diff hides the old lines of a file that other users cannot read.
  chmod 755 . app
}

site() {
  printf '$ %s\n' "npx konverge site${*:+ $*}"
  # npx would write a log to the home folder.
  node "$package/dist/program.js" site "$@"
}

[ "$(uname)" = Linux ] || fail 'this example manages the machine that it runs on, which must be Linux' 'follow "Try konverge without a server" in docs/reference/ssh.md, which uses a container as the host'
[ -f "$package/dist/program.js" ] || fail 'konverge is not built' "run npm ci in $package"
[ "$(id -u)" != 0 ] || drop_root "$@"

folder=$(mktemp -d "${TMPDIR:-/tmp}/konverge.XXXX")
trap 'cd / && rm -rf "$folder"' EXIT
trap 'exit 130' HUP INT PIPE TERM
cd "$folder"
folder=$(pwd -P)
export TMPDIR="$folder/tmp" XDG_STATE_HOME="$folder/state" NODE_DISABLE_COMPILE_CACHE=1
# Nobody edits this copy, and in a clone the compiler would have to read all of konverge's sources.
export KONVERGE_TYPE_CHECK=0
create_project

if [ $# -gt 0 ]; then
  site "$@"
  exit
fi

printf '# 1. A dry run shows what would change.\n'
site --check --diff

printf '\n# 2. The run changes the file, and then runs its handler.\n'
site

printf '\n# 3. A second run finds nothing to do.\n'
site

printf '\n# 4. Someone edits the file, and the next run reverts the edit.\n'
echo "\$ echo 'debug = true' >>app/app.conf"
echo 'debug = true' >>app/app.conf
site --diff
