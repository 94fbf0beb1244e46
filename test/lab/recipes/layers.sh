# Builds images. The functions collect layers in $WORK and list the images in $WORK/images.

# usage: pack NAME DIRECTORY   makes a layer of a directory, whose files all belong to root
pack() {
  tar --sort=name --mtime="@$SOURCE_DATE_EPOCH" --owner=0 --group=0 --numeric-owner --xattrs -C "$2" -cf "$WORK/layer.tar" .
  openssl dgst -sha256 -binary "$WORK/layer.tar" > "$WORK/$1.diff-id"
  igzip -1 -n -c < "$WORK/layer.tar" > "$WORK/$1.layer"
  rm "$WORK/layer.tar"
}

# usage: layer NAME [FILE PATH]…   makes a layer of these programs and whatever $WORK/NAME.tree already has
layer() {
  local name=$1 tree=$WORK/$1.tree
  shift
  mkdir -p "$tree" && mkdir -m 1777 "$tree/tmp"
  while [ $# -gt 0 ]; do install -D -m 0755 "$1" "$tree/$2" && shift 2; done
  pack "$name" "$tree"
  # Files that are removed at once are never written to the disk.
  rm -r "$tree"
}

# usage: [IMAGE_ENV='NAME=VALUE…'] image NAME TAG USER ENTRYPOINT LAYER…
image() {
  local name=$1 tag=$2 user=$3 entrypoint=$4
  shift 4
  printf '%s\n' "layers|$name|$tag|${IMAGE_ENV-}|$user|$entrypoint|$*" >> "$WORK/images"
}

# usage: [IMAGE_ENV='NAME=VALUE…'] image_from_archive NAME TAG FILE   takes a docker-archive or an OCI archive
image_from_archive() {
  local directory=$WORK/$1-$2.image format=oci-archive
  if tar -tf "$3" manifest.json > /dev/null 2>&1; then format=docker-archive; fi
  mkdir -p "$directory"
  if ! skopeo --insecure-policy --override-os linux --override-arch amd64 \
    copy --quiet --format v2s2 --dest-compress --dest-compress-level 1 "$format:$3" "dir:$directory"; then
    echo "KONVERGE_LAB_PROGRAMS: ${3#"$IN_PROGRAMS/"} is not an archive of one linux/amd64 image; use podman save or docker save" >&2
    return 1
  fi
  printf '%s\n' "directory|$1|$2|${IMAGE_ENV-}|$directory" >> "$WORK/images"
}

# usage: write_registry   writes the listed images to $OUT, as the storage directory of docker-registry
write_registry() { node --import tsx "$RECIPES/registry-storage.ts" "$WORK/images" "$WORK" "$OUT" >&2; }
