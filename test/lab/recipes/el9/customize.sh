#!/bin/bash
# usage: customize.sh ROOT    renames, moves and configures Debian's files to match Rocky Linux 9
set -euo pipefail
cd "$1"

# Rename the units, and enable only those in Rocky's presets.
units=usr/lib/systemd/system
sed 's|/etc/default/ssh|/etc/sysconfig/sshd|; /^Alias=/d' "$units/ssh.service" > "$units/sshd.service"
sed 's|/etc/default/cron|/etc/sysconfig/crond|' "$units/cron.service" > "$units/crond.service"
sed 's|/etc/default/chrony|/etc/sysconfig/chronyd|; s|DAEMON_OPTS|OPTIONS|; /^Alias=/d' "$units/chrony.service" > "$units/chronyd.service"
rm "$units/ssh.service" "$units/cron.service" "$units/chrony.service"
rm -rf etc/init.d etc/rc?.d etc/debian_version etc/network etc/timezone
find etc/systemd/system -type l -delete
rm usr/lib/systemd/system-preset/90-systemd.preset
printf 'enable %s\n' sshd.service crond.service chronyd.service firewalld.service NetworkManager.service dbus.socket logrotate.timer \
  remote-fs.target > usr/lib/systemd/system-preset/90-default.preset
echo 'disable *' > usr/lib/systemd/system-preset/99-default-disable.preset
systemctl --root="$PWD" preset-all > /dev/null 2>&1

mkdir -p etc/sysconfig etc/pki/rpm-gpg etc/yum.repos.d etc/rpm usr/share/rpm
cat > usr/lib/os-release <<'TEXT'
NAME="Rocky Linux"
VERSION="9.3 (Blue Onyx)"
ID="rocky"
ID_LIKE="rhel centos fedora"
VERSION_ID="9.3"
PLATFORM_ID="platform:el9"
PRETTY_NAME="Rocky Linux 9.3 (stub of the konverge lab)"
TEXT
echo 'Rocky Linux release 9.3 (Blue Onyx)' > etc/rocky-release
ln -s rocky-release etc/redhat-release
ln -s rocky-release etc/system-release

# Debian's chronyd does not read /etc/chrony.conf, so its own path becomes a link.
mv etc/chrony/chrony.keys etc/chrony.keys
cat > etc/chrony.conf <<'TEXT'
pool 2.rocky.pool.ntp.org iburst
sourcedir /run/chrony-dhcp
driftfile /var/lib/chrony/drift
makestep 1.0 3
rtcsync
keyfile /etc/chrony.keys
ntsdumpdir /var/lib/chrony
logdir /var/log/chrony
TEXT
rm -rf etc/chrony/*
ln -s ../chrony.conf etc/chrony/chrony.conf

# As on Rocky: sh is bash, root has aliases, sudo's secure_path has four directories, and administrators are in wheel.
ln -sf bash usr/bin/sh
printf "alias %s='%s -i'\n" rm rm cp cp mv mv >> root/.bashrc
sed -i 's/^sudo:/wheel:/' etc/group etc/gshadow
sed -i 's/^%sudo/%wheel/; s|^\(Defaults.secure_path=\).*|\1"/sbin:/bin:/usr/sbin:/usr/bin"|; /use_pty/d; /^@includedir/d' etc/sudoers
echo '#includedir /etc/sudoers.d' >> etc/sudoers

# Rocky's NetworkManager has no ifupdown plugin. Without udev, it manages interfaces only if it cannot write to /sys.
echo '[main]' > etc/NetworkManager/NetworkManager.conf
rm -f etc/NetworkManager/dispatcher.d/01-ifupdown
mkdir -p "$units/NetworkManager.service.d"
printf '[Service]\nReadOnlyPaths=/sys\n' > "$units/NetworkManager.service.d/50-lab-no-udev.conf"
# On a real host, a rule of udev keeps it from running DHCP on the veth of a pod.
printf '[device-veth]\nmatch-device=interface-name:veth*\nmanaged=0\n' > usr/lib/NetworkManager/conf.d/50-lab-no-udev.conf

# Red Hat names IP protocol 4 ipv4; Debian names it ipencap.
sed -i 's/^ipencap[[:space:]].*/ipv4\t4\tIPv4/' etc/protocols

# Select the nftables backend of iptables. On Debian, the package's postinst script does this.
for name in iptables ip6tables ebtables arptables; do
  for end in '' -save -restore; do ln -sf xtables-nft-multi "usr/sbin/$name$end"; done
done

# Match Rocky's haproxy package: no directory under /run, and the service also reads /etc/haproxy/conf.d.
rm -f usr/lib/tmpfiles.d/haproxy.conf etc/default/haproxy
mkdir -p etc/haproxy/conf.d var/lib/haproxy usr/libexec/keepalived
cat > "$units/haproxy.service" <<'TEXT'
[Unit]
Description=HAProxy Load Balancer
After=network-online.target
Wants=network-online.target

[Service]
EnvironmentFile=-/etc/sysconfig/haproxy
Environment="CONFIG=/etc/haproxy/haproxy.cfg" "PIDFILE=/run/haproxy.pid" "CFGDIR=/etc/haproxy/conf.d"
ExecStartPre=/usr/sbin/haproxy -f $CONFIG -f $CFGDIR -c -q $OPTIONS
ExecStart=/usr/sbin/haproxy -Ws -f $CONFIG -f $CFGDIR -p $PIDFILE $OPTIONS
ExecReload=/usr/sbin/haproxy -f $CONFIG -f $CFGDIR -c -q $OPTIONS
ExecReload=/bin/kill -USR2 $MAINPID
SuccessExitStatus=143
KillMode=mixed
Type=notify

[Install]
WantedBy=multi-user.target
TEXT

# Match Rocky's nginx package: it runs as nginx and reads sites from conf.d only. Debian's unit needs a program of dpkg.
rm -rf etc/nginx/sites-* etc/nginx/modules-* etc/default/nginx etc/ufw
sed -i 's/^user www-data;/user nginx;/; /sites-enabled/d; /modules-enabled/d' etc/nginx/nginx.conf
sed -i '/^ExecStop=/d' "$units/nginx.service"

cat > etc/dnf/dnf.conf <<'TEXT'
[main]
gpgcheck=1
installonly_limit=3
clean_requirements_on_remove=True
best=True
skip_if_unavailable=False
TEXT
rm -f etc/dnf/dnf-strict.conf
# Debian's rpm keeps its database in the user's home.
sed -i 's|^%_dbpath.*|%_dbpath /var/lib/rpm|' usr/lib/rpm/macros
