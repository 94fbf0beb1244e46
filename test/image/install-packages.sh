#!/bin/sh
# Installs Debian packages without starting their daemons, on this machine or in the test image.
# usage: install-packages.sh PACKAGE...
set -eu
export DEBIAN_FRONTEND=noninteractive
policy=/usr/sbin/policy-rc.d
if [ ! -e $policy ]; then
  printf '#!/bin/sh\nexit 101\n' >$policy
  chmod 755 $policy
  trap 'rm -f $policy' EXIT
fi
apt-get -qq update
apt-get -qq install -y --no-install-recommends "$@"
