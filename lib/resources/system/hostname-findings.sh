# shellcheck shell=sh
# Finds out whether the host can resolve its own name, now and after the next boot.

# print_hostname_findings
# It prints the ids of the notes that hold:
#   hostname-unresolved     No source of nsswitch.conf(5) knows the name.
#   hosts-file-rewritten    The name needs an entry in /etc/hosts, which cloud-init replaces at boot without it.
print_hostname_findings() {
  local name
  name=$(uname -n)
  # Reading a pipe would block.
  [ -f /etc/hosts ] || [ ! -e /etc/hosts ] || return 0

  # getent exits with 2 if there is no entry, also if no name server answers.
  RES_OPTIONS='timeout:1 attempts:1' timeout 5 getent ahosts "$name" >/dev/null
  if [ $? = 2 ]; then
    echo hostname-unresolved
  elif ! has_name "$name" /etc/hosts; then
    return 0
  fi

  # The templates get the name that cloud-init has set.
  if rewrites_hosts_file && ! has_name "$name" /etc/cloud/templates/hosts.* /var/lib/cloud/data/set-hostname; then
    echo hosts-file-rewritten
  fi
}

# print_hosts_block_findings
# It prints hosts-block-rewritten if cloud-init replaces /etc/hosts at boot, and no template has a block.
print_hosts_block_findings() {
  if rewrites_hosts_file && ! grep -qs '^#[^#]*BEGIN' /etc/cloud/templates/hosts.*; then
    echo hosts-block-rewritten
  fi
}

# has_name NAME FILE...
has_name() {
  local name="$1"
  shift
  cat "$@" 2>/dev/null | sed 's/#.*//' | tr -s '"\t ' '[\n*]' | grep -qixF -- "$name"
}

# rewrites_hosts_file
# Of the files that set a key, cloud-init uses the last in this order.
rewrites_hosts_file() {
  local modules
  command -v cloud-init >/dev/null && [ ! -e /etc/cloud/cloud-init.disabled ] || return 1
  set -- /etc/cloud/cloud.cfg /etc/cloud/cloud.cfg.d/*.cfg /var/lib/cloud/instance/vendor*-cloud-config.txt \
    /var/lib/cloud/instance/cloud-config.txt

  modules=$(grep -ls '^cloud_init_modules:' "$@" | tail -n 1)
  grep -qs '^[^#]*update[-_]etc[-_]hosts' "$modules" &&
    grep -hs '^manage_etc_hosts:' "$@" | tail -n 1 | grep -Eqi '^[^:]*:[[:space:]]*.?(true|yes|on|1|template)'
}
