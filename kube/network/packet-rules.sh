# shellcheck shell=sh
# Lists and deletes one program's iptables rules, ipsets, nftables tables and IPVS services. Other rules keep their order.

# select_owner CHAINS RULES SETS NFT_TABLES CNI_NETWORKS IPVS_DEVICES
# Chooses the program for all other functions. `RuleOwner` in packet-rules.ts describes the arguments.
select_owner() {
  owner_chains=$1
  owner_rules=$2
  owner_sets=$3
  owner_nft_tables=$4
  owner_cni_networks=$5
  owner_ipvs_devices=$6
}

# Prints a `KIND NAME` line for everything that `delete_rules` would delete.
list_rules() {
  local backend count
  for backend in $(list_backends); do
    count=$(print_deletions "$backend" | grep -c '^-')
    [ "$count" = 0 ] || echo "$backend $count chains and rules"
  done
  count=$(list_ipvs_services | wc -l)
  [ "$count" = 0 ] || echo "ipvs $count virtual services"
  list_ipsets | sed 's/^/set /'
  list_nft_tables || :
}

delete_rules() {
  local protocol address backend deletions name family

  # IPVS services go first, because the ipsets and the interfaces identify them.
  list_ipvs_services | while read -r protocol address; do
    ipvsadm -D "$protocol" "$address" || exit 1
  done || return 1

  for backend in $(list_backends); do
    deletions=$(print_deletions "$backend")
    [ -n "$deletions" ] || continue
    printf '%s\n' "$deletions" | "$backend-restore" --noflush --wait=30 || return 1
  done

  # A set can be destroyed only when no rule uses it.
  for name in $(list_ipsets); do
    ipset destroy "$name" || return 1
  done

  list_nft_tables | while read -r _ family name; do
    nft delete table "$family" "$name"
  done
}

# Prints the variants of iptables that are installed.
list_backends() {
  local backend
  for backend in iptables ip6tables iptables-legacy ip6tables-legacy; do
    if command -v "$backend-restore" >/dev/null; then
      echo "$backend"
    fi
  done
}

# print_deletions BACKEND
# Prints the input of `iptables-restore` that deletes the owner's rules. In each table, it flushes the owner's chains,
# deletes the owner's rules in other chains, and then deletes the chains.
print_deletions() {
  "$1-save" 2>/dev/null |
    awk -v own_chains="$owner_chains" -v own_rules="$owner_rules" -v own_sets="$owner_sets" \
      -v networks="$owner_cni_networks" '
      function is_managed(chain) { return chain ~ own_chains || chain in cni_chains }
      /^\*/ { table = $0; chains = 0; rules = 0; split("", cni_chains); split("", chain); split("", rule) }
      /^:/ && substr($1, 2) ~ own_chains { chain[++chains] = substr($1, 2) }
      /^-A / {
        if ($0 ~ networks && $2 ~ /^CNI-(DN-)?[0-9a-f]+$/ && !($2 in cni_chains)) { cni_chains[$2]; chain[++chains] = $2 }
        rule[++rules] = $0
      }
      /^COMMIT/ {
        deletions = ""
        for (i = 1; i <= rules; i++) {
          split(rule[i], word, " ")
          if (is_managed(word[2])) continue
          target = match(rule[i], / -[jg] [^ ]+/) ? substr(rule[i], RSTART + 4, RLENGTH - 4) : "-"
          set = match(rule[i], / --match-set [^ ]+/) ? substr(rule[i], RSTART + 13, RLENGTH - 13) : "-"
          if (is_managed(target) || set ~ own_sets || rule[i] ~ own_rules) deletions = deletions "-D" substr(rule[i], 3) "\n"
        }
        if (chains == 0 && deletions == "") next
        print table
        for (i = 1; i <= chains; i++) print ":" chain[i] " - [0:0]"
        printf "%s", deletions
        for (i = 1; i <= chains; i++) print "-X " chain[i]
        print "COMMIT"
      }'
}

list_ipsets() {
  command -v ipset >/dev/null || return 0
  ipset list -n 2>/dev/null | grep -E "$owner_sets"
}

# Prints `table FAMILY NAME` for each of the owner's tables.
list_nft_tables() {
  command -v nft >/dev/null || return 0
  nft list tables 2>/dev/null | grep -E "^table [a-z0-9]+ ($owner_nft_tables)\$"
}

# Prints `PROTOCOL ADDRESS` for each of the owner's virtual services.
list_ipvs_services() {
  local device
  # ipvsadm would load the module, which a probe must not do.
  [ -e /proc/net/ip_vs ] && command -v ipvsadm >/dev/null || return 0
  {
    for device in $owner_ipvs_devices; do
      ip -o address show dev "$device"
    done
    ipset save | awk -v own_sets="$owner_sets" '$2 ~ own_sets'
    ipvsadm -Sn
  } 2>/dev/null | filter_proxy_services
}

# Reads the output of `ip -o address`, `ipset save` and `ipvsadm -Sn` in this order, and prints the cluster's virtual
# services. kube-proxy and kube-router bind service addresses to an interface of their own and keep NodePorts in an
# ipset. keepalived does neither for its virtual services.
filter_proxy_services() {
  awk '
    $2 == "kube-ipvs0" || $2 == "kube-dummy-if" { sub("/.*", "", $4); bound[$4] }
    $1 == "add" && $2 ~ /^KUBE-(6-)?NODE-PORT-/ {
      sub("^.*:", "", $3)
      nodePort[($2 ~ /-TCP$/ ? "-t" : $2 ~ /-UDP$/ ? "-u" : "--sctp-service") " " $3]
    }
    $1 == "add" && $2 ~ /kube-router-svip-prt$/ { listed[$3] }
    $1 == "-A" && $3 ~ /:[0-9]+$/ {
      address = port = $3
      sub(/:[0-9]+$/, "", address)
      gsub(/[][]/, "", address)
      sub(/^.*:/, "", port)
      entry = address "," ($2 == "-t" ? "tcp" : $2 == "-u" ? "udp" : "sctp") ":" port
      if (address in bound || ($2 " " port) in nodePort || entry in listed) print $2, $3
    }'
}
