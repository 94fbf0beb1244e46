#!/bin/sh
# Runs on a lab host, and adds the programs that the tests of the resources need and its system does not offer. They come
# from the lab's machine, whose /usr is mounted at /machine/usr.
set -eu

# For the scripts of the tests. They are linked to the host's libraries.
for path in bin/busybox bin/getfacl bin/setfacl bin/getfattr bin/setfattr bin/git bin/git-upload-pack bin/zip lib/git-core share/git-core sbin/getcap sbin/setcap; do
  [ -e "/usr/$path" ] || ln -s "/machine/usr/$path" "/usr/$path"
done

# Node needs this library, which a minimal system lacks.
if ldd /machine/node | grep -q 'libatomic.*not found'; then
  libc=$(ldd /machine/node | sed -n 's/.*libc\.so\.6 => \([^ ]*\).*/\1/p')
  cp /machine/usr/lib/*-linux-gnu/libatomic.so.1 "$(dirname "$libc")"
fi

# The tests start `dash` where a real run starts `sh`.
if [ "$(basename "$(readlink -f /bin/sh)")" != dash ]; then
  rm -f /usr/bin/dash
  printf '#!/bin/sh\nexec /bin/sh "$@"\n' > /usr/bin/dash
  chmod 755 /usr/bin/dash
fi

# These build the tests' packages and keys. They are not on the PATH of the scripts under test.
mkdir -p /machine/fixtures
for name in apt-ftparchive createrepo_c dpkg dpkg-deb gpg gpgconf rpm rpmbuild rpmsign; do
  cat > "/machine/fixtures/$name" <<SH
#!/bin/sh
PATH=/usr/bin exec unshare --mount sh -c 'mount --bind /machine/usr /usr && exec $name "\$@"' sh "\$@"
SH
  chmod 755 "/machine/fixtures/$name"
done

# podman's /dev/shm is small and forbids programs, and its /tmp may lack extended attributes. etcd's volume is a real disk.
mount -t tmpfs tmpfs /dev/shm
mount --bind /var/lib/etcd /tmp
chmod 1777 /tmp
