#!/bin/sh
# Writes a private apt configuration with only this machine's Debian mirrors, for any suite that they serve.
# usage: apt-sources.sh DIR SUITE ARCH   (writes DIR/apt.conf and DIR/sources.list; use with APT_CONFIG=DIR/apt.conf)
set -eu
dir=$1 suite=$2 arch=$3
mkdir -p "$dir/lists/partial" "$dir/archives/partial" "$dir/etc"

own=$(. /etc/os-release && echo "$VERSION_CODENAME")

# Leaves out backports, which Debian removes from its mirrors years before the rest of a release.
targets() {
  apt-get indextargets --format '$(ORIGIN)|$(CODENAME)|$(REPO_URI)|$(COMPONENT)' 'Created-By: Packages' |
    grep -E "^Debian\|$own(-updates|-security)?\|" || true
}
# The origin of a mirror is only known once its Release file has been fetched.
[ -n "$(targets)" ] || apt-get update >&2
found=$(targets)
if [ -z "$found" ]; then
  echo "no mirror of Debian $own in the apt configuration of this machine" >&2
  exit 1
fi

printf '%s\n' "$found" | sort -u | while IFS='|' read -r _ codename uri component; do
  option=''
  keyring=/usr/share/keyrings/debian-archive-keyring.gpg
  [ ! -e "$keyring" ] || option="[signed-by=$keyring] "
  printf 'deb %s%s %s %s\n' "$option" "$uri" "$suite${codename#"$own"}" "$component"
done > "$dir/sources.list.new"
mv "$dir/sources.list.new" "$dir/sources.list"

# With this machine's dpkg status, apt would not download an older version of an installed package.
: > "$dir/status"
cat > "$dir/apt.conf" <<CONF
Dir::Etc::sourcelist "$dir/sources.list";
Dir::Etc::sourceparts "/dev/null";
Dir::State::lists "$dir/lists";
Dir::State::status "$dir/status";
Dir::Cache::archives "$dir/archives";
APT::Sandbox::User "root";
Acquire::Retries "3";
APT::Architecture "$arch";
APT::Architectures { "$arch"; };
CONF
APT_CONFIG="$dir/apt.conf" apt-get update >&2
