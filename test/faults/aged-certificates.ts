import { ssh } from '../e2e/site.ts';
import type { HostName } from '../lab/layout.ts';

const named = (folder: string, names: readonly string[]): readonly string[] => names.map((name) => `${folder}${name}`);
export const signers = {
  ca: ['apiserver', 'apiserver-kubelet-client'],
  'front-proxy-ca': ['front-proxy-client'],
  'etcd/ca': [...named('etcd/', ['server', 'peer', 'healthcheck-client']), 'apiserver-etcd-client'],
};

/** Returns a command that re-signs the certificate in `from` with the same key and names, valid for `days`. */
export const resignCommand = (from: string, key: string, ca: string, days: number): string =>
  `openssl x509 -x509toreq -copy_extensions copyall -in ${from} -signkey ${key} 2>/dev/null | openssl x509 -req -copy_extensions copyall -CA ${ca}.crt -CAkey ${ca}.key -days ${days} -set_serial $$ 2>/dev/null`;

/** Sets the remaining lifetime of a control-plane node's certificates. -1 means that they expired yesterday. */
export function setDaysLeft(host: HostName, days: number): void {
  for (const [ca, names] of Object.entries(signers)) {
    for (const name of names) {
      const resign = resignCommand(`${name}.crt`, `${name}.key`, ca, days);
      ssh(host, `cd /etc/kubernetes/pki && ${resign} >/run/aged && cat /run/aged >${name}.crt`);
    }
  }
}

export const printEmbedded = (file: string, name: 'certificate' | 'key'): string =>
  `sed -n 's/^ *client-${name}-data: *//p' ${file} | base64 -d`;

/** `setDaysLeft` for the certificates in kubeadm's kubeconfigs. */
export function setKubeconfigDaysLeft(host: HostName, days: number): void {
  const resign = resignCommand('/run/client', '/run/client', '/etc/kubernetes/pki/ca', days);
  ssh(
    host,
    `umask 077; cd /etc/kubernetes; for f in admin.conf super-admin.conf controller-manager.conf scheduler.conf; do
  [ -e $f ] || continue
  { ${printEmbedded('$f', 'certificate')}; ${printEmbedded('$f', 'key')}; } >/run/client
  sed -i "s|client-certificate-data: .*|client-certificate-data: $(${resign} | base64 -w0)|" $f
done
rm /run/client`,
  );
}

/** Re-signs a file with a certificate and its key, as if that had been issued 345 days ago. A kubelet goes by both dates. */
export const backdateCommand = (file: string, ca: string): string => `set -e
umask 077; d=$(mktemp -d); : >$d/index
printf '%s\\n' '[ca]' default_ca=own '[own]' database=$d/index new_certs_dir=$d rand_serial=yes default_md=sha256 \\
  copy_extensions=copy policy=any '[any]' organizationName=optional commonName=optional >$d/config
openssl x509 -x509toreq -copy_extensions copyall -in ${file} -signkey ${file} -out $d/request
openssl ca -batch -notext -config $d/config -cert ${ca}.crt -keyfile ${ca}.key -in $d/request -out $d/new \\
  -startdate $(date -u -d '-345 days' +%Y%m%d%H%M%SZ) -enddate $(date -u -d '+20 days' +%Y%m%d%H%M%SZ)
sed -n '/BEGIN.*KEY/,/END.*KEY/p' ${file} >>$d/new
cat $d/new >${file}
rm -r $d`;
