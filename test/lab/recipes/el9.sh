#!/bin/bash
# Builds a RHEL-family host and its repositories: dnf and rpm, with the package names, paths and units of Rocky Linux 9. This
# is a stub: the binaries come from Debian 12, and from conda-forge where that has a version nearer to Rocky's.
set -euo pipefail
. "$RECIPES/rpm.sh"
tree=$WORK/tree lists=$WORK/lists debs=$WORK/debs
mkdir -p "$lists" "$debs/partial"

installed=systemd-sysv,dbus,libpam-systemd,openssh-server,sudo,iproute2,iputils-ping,procps,kmod,ca-certificates,curl,less,netbase,tzdata
installed=$installed,util-linux,mount,login,passwd,ncurses-base,e2fsprogs,cron,logrotate,nftables,chrony,firewalld,ethtool,gawk
installed=$installed,dnf,rpm,gnupg,xz-utils,psmisc,network-manager
# Packages that a minimal installation lacks and dnf can install. tar and tc, which Debian always has, are added below.
offered=(iptables conntrack socat haproxy keepalived wget jq ipset ipvsadm lsof tcpdump nfs-common rsync unzip bzip2 zstd nginx)
# Debian-specific packages, which are removed from the host.
foreign=(apt libapt-pkg6.0 dpkg debconf debian-archive-keyring usrmerge ucf init-system-helpers mawk udev)

grep '^deb ' "$LAB_APT/sources.list" > "$WORK/sources.list"
env -u APT_CONFIG mmdebstrap --variant=minbase --mode=root --format=directory --include="$installed" \
  --aptopt='APT::Install-Recommends "false"' --dpkgopt='path-exclude=/usr/share/man/*' \
  --dpkgopt='path-exclude=/usr/share/doc/*' --dpkgopt='path-exclude=/usr/share/locale/*' \
  bookworm "$tree" "$WORK/sources.list" >&2
apt-get install --yes --download-only --no-install-recommends -o "Dir::State::status=$tree/var/lib/dpkg/status" \
  -o "Dir::Cache::archives=$debs" -o Debug::NoLocking=true "${offered[@]}" >&2

# Collect the version, dependencies and final file paths of each Debian package.
declare -A version needs
while read -r deb found; do version[$deb]=$found; done \
  < <(dpkg-query --admindir="$tree/var/lib/dpkg" -W -f '${Package} ${Version}\n')
awk -v lists="$lists/" 'FNR == 1 { name = FILENAME; gsub(/.*\/|(:amd64)?\.list$/, "", name) } { print > (lists name) }' \
  "$tree"/var/lib/dpkg/info/*.list
for file in "$debs"/*.deb; do
  IFS='|' read -r deb found depends < <(dpkg-deb -W --showformat '${Package}|${Version}|${Pre-Depends}, ${Depends}\n' "$file")
  version[$deb]=$found needs[$deb]=$depends
  dpkg-deb --fsys-tarfile "$file" | tar -xv --keep-directory-symlink --exclude='./usr/share/man' --exclude='./usr/share/doc' -C "$tree" |
    sed -n 's|^\.\(/..*[^/]\)/*$|\1|p' > "$lists/$deb"
done
sed -i -E -f "$RECIPES/el9/paths" "$lists"/*

bash "$RECIPES/el9/customize.sh" "$tree"
bash "$RECIPES/el9/older-programs.sh" "$tree" "$IN_PROGRAMS"

# Map each package to an RPM. el9/names has the Rocky names that roles or operators use; the rest keep Debian's.
declare -A rpms its requires
while read -r deb rpm; do rpms[$deb]=$rpm; done < "$RECIPES/el9/names"
mkdir "$WORK/installed" "$WORK/offered"
for deb in "${foreign[@]}"; do unset "version[$deb]"; done
for deb in "${!version[@]}"; do
  name=${rpms[$deb]:-$deb}
  its[$name]=${version[$deb]#*:}
  if [ "${needs[$deb]:-}" ] || [ "$deb" = tar ]; then place=offered; else place=installed; fi
  cat "$lists/$deb" >> "$WORK/$place/$name"
  # For `libc6 (>= 2.34), gawk | mawk`, take the first available alternative of each dependency.
  IFS=, read -ra groups <<< "${needs[$deb]:-}"
  for group in "${groups[@]}"; do
    for each in ${group//|/ }; do
      each=${each%%:*}
      if [ "${version[$each]:-}" ]; then requires[$name]+=" ${rpms[$each]:-$each}" && break; fi
    done
  done
done
cd "$WORK"
grep -E '/tc(/|$)' installed/iproute > offered/iproute-tc
sed -i -E '/\/tc(\/|$)/d' installed/iproute
its[iproute-tc]=${its[iproute]}
printf '/etc/%s-release\n' os rocky redhat system > installed/rocky-release
its[rocky-release]=9.3-1.8
printf '%s\n' /etc/haproxy/conf.d /var/lib/haproxy >> offered/haproxy
echo /etc/chrony.conf >> installed/chrony
echo /usr/libexec/keepalived >> offered/keepalived
find "$tree/usr/sbin" -lname xtables-nft-multi -printf '/usr/sbin/%f\n' >> offered/iptables-nft
sort -u installed/* > ours
sort -u offered/* > theirs

# RPMs of installed packages list only binaries, units and configuration. Packages without any become Provides of lab-base.
rpm_begin "$tree"
base=()
for name in $(ls installed); do
  case $name in
    bash) more=('Provides: /bin/sh' 'Provides: /bin/bash') ;;
    rocky-release) more=('Provides: system-release = 9.3-1.8' 'Provides: system-release(releasever) = 9') ;;
    *) more=() ;;
  esac
  if grep -E '^/(etc|usr/s?bin|usr/lib/systemd)/.' "installed/$name" > list; then rpm_package "$name" "${its[$name]}" list "${more[@]}"
  else base+=("Provides: $name"); fi
done
: > list
rpm_package lab-base 1-1 list "${base[@]}"
for name in $(ls offered); do
  case $name in
    iptables-nft) more=("Provides: iptables = ${its[$name]%-*}" 'Provides: ebtables' 'Provides: arptables') ;;
    conntrack-tools) more=("Provides: conntrack = ${its[$name]%-*}") ;;
    *) more=() ;;
  esac
  for each in ${requires[$name]:-}; do more+=("Requires: $each"); done
  rpm_package "$name" "${its[$name]}" "offered/$name" "${more[@]}"
done
for name in haproxy keepalived nginx; do rpm_service "$name" "$name.service"; done
rpm_script haproxy pre <<'SH'
getent passwd haproxy > /dev/null || useradd --system --user-group --home-dir /var/lib/haproxy --shell /usr/sbin/nologin haproxy
SH
rpm_script nginx pre <<'SH'
getent passwd nginx > /dev/null || useradd --system --user-group --home-dir /var/lib/nginx --shell /usr/sbin/nologin nginx
SH
rpm_build "$WORK/rpms"

repository=$OUT/www/rocky/9
for part in BaseOS AppStream CRB extras; do mkdir -p "$repository/$part/x86_64/os/Packages"; done
for name in $(ls offered); do mv "rpms/$name"-[0-9]*.rpm "$repository/AppStream/x86_64/os/Packages/"; done
mv rpms/*.rpm "$repository/BaseOS/x86_64/os/Packages/"
for part in BaseOS AppStream CRB extras; do createrepo_c --quiet "$repository/$part/x86_64/os"; done

# Finish the host: remove the files of packages that are not installed, and everything of apt and dpkg.
for deb in "${foreign[@]}"; do cat "$lists/$deb"; done | grep -v update-alternatives | sort -u - theirs > away
comm -23 away ours | sort -r > gone
while IFS= read -r path; do
  if [ -d "$tree$path" ] && [ ! -L "$tree$path" ]; then echo "$tree$path" >&3; else echo "$tree$path"; fi
done < gone 3> folders > files
xargs -d '\n' rm -f < files
xargs -d '\n' rmdir --ignore-fail-on-non-empty < folders
rm -rf "$tree"/var/lib/{dpkg,apt} "$tree"/var/cache/{apt,debconf} "$tree"/etc/{apt,dpkg} "$tree"/var/log/{apt,dpkg.log}
install -m 0644 "$IN_SIGNING/lab.asc" "$tree/etc/pki/rpm-gpg/RPM-GPG-KEY-Rocky-9"
rpm --root "$tree" --dbpath /var/lib/rpm --import "$tree/etc/pki/rpm-gpg/RPM-GPG-KEY-Rocky-9"
rpm --root "$tree" --dbpath /var/lib/rpm --install --justdb --nodeps --noscripts "$repository"/BaseOS/x86_64/os/Packages/*.rpm
sh "$RECIPES/host-image.sh" "$tree" sshd chronyd
tar --numeric-owner --xattrs --acls -C "$tree" -cf "$OUT/rootfs.tar" .
