import { ssh } from '../e2e/site.ts';
import type { ContainerName } from '../lab/layout.ts';

/** A Debian package in two versions, built on the host and served from a local repository. */

export const packageName = 'konverge-lab-patch';
const repository = `/var/opt/${packageName}`;
const sources = `/etc/apt/sources.list.d/${packageName}.list`;

/** The update restarts the services that real ones do, takes long enough to be interrupted, and asks for a reboot. */
const postinst = `#!/bin/sh
[ "$1" = configure ] && [ -n "$2" ] || exit 0
sleep 3
echo restarting services
for unit in ssh containerd haproxy keepalived; do systemctl try-restart $unit.service 2>/dev/null; done
touch /run/reboot-required
`;

/** Installs version 1 with an edited configuration file, and offers version 2. */
export function installOldPackage(host: ContainerName): void {
  removePackage(host);
  const script = `set -e
mkdir -p ${repository}/root/DEBIAN ${repository}/root/etc; cd ${repository}
cat >root/DEBIAN/postinst; chmod 755 root/DEBIAN/postinst
echo /etc/${packageName}.conf >root/DEBIAN/conffiles
for version in 1 2; do
  printf '%s\\n' 'Package: ${packageName}' "Version: $version" 'Architecture: all' 'Maintainer: Test <test@example.org>' 'Description: made for a test' >root/DEBIAN/control
  echo "version $version" >root/etc/${packageName}.conf
  dpkg-deb -Znone --build root $version.deb
done
{ cat root/DEBIAN/control; echo 'Filename: ./2.deb'; echo "Size: $(stat -c %s 2.deb)"; echo "SHA256: $(sha256sum <2.deb | cut -c 1-64)"; } >Packages
dpkg -i 1.deb
echo edited >/etc/${packageName}.conf
echo 'deb [trusted=yes] file:${repository} ./' >${sources}`;
  ssh(host, script, postinst);
}

function removePackage(host: ContainerName): void {
  ssh(host, `dpkg --purge ${packageName} && rm -rf ${repository} ${sources}`);
}
