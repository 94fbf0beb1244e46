# shellcheck shell=sh
# Makes a snapshot from the database file of an etcd member. A member that has started without a quorum serves no
# requests, so `etcdctl snapshot save` cannot be used.

# copy_database SOURCE TARGET
copy_database() {
  local source="$1" target="$2" attempts=0 byte

  # Without a quorum, etcd writes only while it starts.
  until cp "$source" "$target" && cmp -s "$source" "$target"; do
    attempts=$((attempts + 1))
    [ "$attempts" -lt 10 ] || { echo "cannot make a consistent copy of $source" >&2; return 1; }
    sleep 1
  done

  # A snapshot is the database, followed by the 32 bytes of its SHA-256.
  for byte in $(sha256sum <"$target" | cut -c 1-64 | sed 's/../& /g'); do
    printf '%b' "\\0$(printf %o "0x$byte")" >>"$target" || return 1
  done
}
