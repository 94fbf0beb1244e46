#!/bin/bash
# Fills the current directory with the files that Kubespray needs and the lab's mirror lacks.
# usage: kubespray-downloads.sh KUBERNETES_PROGRAMS NGINX_IMAGE DIRECTORY_ON_HOSTS
set -euo pipefail
programs=$1 image=$2 on_hosts=$3 out=$PWD
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

cp "$programs"/{kubeadm,kubectl,kubelet} .
apt-get download python3-apt python-apt-common distro-info-data
cd "$work"

# Kubespray installs the shell completion of crictl and nerdctl, and pulls images with nerdctl. The lab's stubs do neither.
sed '2a [ "${1-}" != completion ] || exit 0' "${0%/*}/../lab/recipes/stubs/crictl.sh" > crictl
cat > nerdctl <<STUB
#!/bin/sh
# Stub of nerdctl for Kubespray. The lab's registry is read-only, so the nginx image comes from a file.
case \$* in
  'completion bash') ;;
  '-n k8s.io images --format '*) ctr -n k8s.io images list -q ;;
  '-n k8s.io pull --quiet $image') ctr -n k8s.io images import $on_hosts/nginx.tar ;;
  '-n k8s.io pull --quiet '*) crictl pull "\$5" ;;
  *) echo "nerdctl (konverge lab stub): not implemented: \$*" >&2; exit 1 ;;
esac
STUB
for stub in crictl nerdctl; do tar --mode=755 -czf "$out/$stub" "$stub"; done

apt-get download nginx libnginx-mod-stream
for package in *.deb; do dpkg-deb --extract "$package" root; done
ldd root/usr/sbin/nginx | grep -o '/[^ ]*' | xargs cp -L --parents -t root
mkdir -p root/{etc,run,var/lib/nginx,var/log/nginx}
echo 'nobody:x:65534:65534::/:' > root/etc/passwd
echo 'nogroup:x:65534:' > root/etc/group
tar -C root -cf root.tar .
command='["/usr/sbin/nginx", "-g", "daemon off; load_module /usr/lib/nginx/modules/ngx_stream_module.so;"]'
podman import --change "CMD $command" --change 'STOPSIGNAL SIGQUIT' root.tar "$image"
podman save --output "$out/nginx.tar" "$image"
podman rmi "$image"
