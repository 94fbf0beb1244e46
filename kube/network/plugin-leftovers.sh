# shellcheck shell=sh
# Lists and removes what Calico, Cilium, flannel and kube-router leave in the kernel.
#
# The caller of `remove_plugin_devices` defines `remove_tree`.

# Prints a `KIND NAME` line for everything that `remove_plugin_devices` would remove.
list_plugin_devices() {
  local path
  list_bpf_pins | sed 's/^/bpf /'
  list_tc_filters | sed 's/^/filter /'
  list_routing_rules | sed 's/^/routing-rule /'
  list_plugin_interfaces | sed 's/^/interface /'
  for path in $(list_cgroup_mount_points); do
    if is_mounted "$path"; then
      echo "mount $path"
    fi
  done
}

remove_plugin_devices() {
  local path device hook preference family table

  # Cilium's programs stay attached while their links are pinned or, before kernel 6.6, as tc filters. They would keep
  # translating Service addresses.
  list_bpf_pins | while read -r path; do
    remove_tree "$path" || exit 1
  done || return 1
  list_tc_filters | while read -r device hook preference; do
    tc filter delete dev "$device" "$hook" pref "$preference"
  done

  list_routing_rules | while read -r family table; do
    ip "$family" rule delete table "$table"
    ip "$family" route flush table "$table" 2>/dev/null
  done

  # A path can be mounted several times.
  for path in $(list_cgroup_mount_points); do
    while is_mounted "$path"; do
      umount "$path" || return 1
    done
  done

  # The interfaces go last, because they show whose filters and routing rules these are. Deleting one end of a veth pair
  # also deletes the other.
  for device in $(list_plugin_interfaces); do
    [ -e "/sys/class/net/$device" ] || continue
    ip link delete "$device" || return 1
  done
}

list_bpf_pins() {
  local path
  for path in /sys/fs/bpf/calico /sys/fs/bpf/cilium /sys/fs/bpf/tc/globals/cali_* /sys/fs/bpf/tc/globals/cilium_*; do
    [ ! -e "$path" ] || echo "$path"
  done
}

# Prints `DEVICE HOOK PREFERENCE` for each of Cilium's filters.
list_tc_filters() {
  local device hook
  [ -e /sys/class/net/cilium_host ] && command -v tc >/dev/null || return 0
  for device in /sys/class/net/*; do
    device=${device##*/}
    for hook in ingress egress; do
      tc filter show dev "$device" "$hook" 2>/dev/null |
        awk -v where="$device $hook" '/ cil_/ { for (i = 1; i < NF; i++) if ($i == "pref") print where, $(i + 1) }'
    done
  done
}

# Prints `FAMILY TABLE` for each rule. Cilium uses the routing tables 2004 and 2005, and kube-router the table 77.
list_routing_rules() {
  local tables='' table family
  [ ! -e /sys/class/net/cilium_host ] || tables='2004 2005'
  [ ! -e /sys/class/net/kube-bridge ] || tables="$tables 77"
  for table in $tables; do
    for family in -4 -6; do
      ip "$family" rule show table "$table" 2>/dev/null | sed "s/.*/$family $table/"
    done
  done
}

list_plugin_interfaces() {
  local path
  for path in /sys/class/net/*; do
    echo "${path##*/}"
  done | grep -E '^(cilium_.*|lxc_health|flannel([.]1|-v6[.]1|-wg|-wg-v6)|kube-bridge|kube-dummy-if|tun-[0-9a-f]{11})$'
}

# The init containers of Calico and Cilium mount the cgroup v2 tree here, also if they do not use eBPF.
list_cgroup_mount_points() {
  printf '%s\n' /run/calico/cgroup /run/cilium/cgroupv2
}

# is_mounted PATH
is_mounted() {
  grep -qF " $1 " /proc/self/mounts
}
