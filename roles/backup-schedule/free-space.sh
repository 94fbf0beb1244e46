# shellcheck shell=sh
# Keeps a scheduled backup from taking the disk space that the kubelet and etcd need.

# require_space KIB PATH PERCENT RESERVED_KIB
# Exits 1 if writing KIB to the current directory would leave less than the reserve free on the file system of PATH.
require_space() {
  df -Pk . "$2" 2>/dev/null | awk -v needed="$1" -v path="$2" -v percent="$3" -v reserved="$4" '
    # The columns: file system, size, used, available. The subvolumes of btrfs share their space, but not their device number.
    NR == 2 { source = $1; size = $2; free = $4 }
    NR == 3 && $1 == source && $2 == size {
      reserved += size * percent / 100
      if (free - needed >= reserved) exit
      printf "no space for a backup of up to %d MiB: %d MiB are free, and %d must stay free for %s\n",
        needed / 1024 + 1, free / 1024, reserved / 1024, path
      exit 1
    }' >&2 || exit 1
}
