// During a rotation each node keeps both generations of the CAs, and builds the files in use from them. A worker has only ca.crt.

import { authorityPaths, caHistoryFile } from '../../kube/certificates/authorities.ts';
import { runCertPhases } from '../../kube/certificates/issue.ts';
import { fileContentsProbe } from '../../kube/control-plane/stored-files.ts';
import { defineRewrite, editedFiles } from '../../kube/host/edit-files.ts';
import { caFile, kubeconfigFiles, pkiDir } from '../../kube/paths.ts';
import type { AnyResource, HostHandle, Script } from '../../lib/index.ts';
import { command, file, lines, sh } from '../../lib/index.ts';
import { rootFile } from '../../lib/internal.ts';

export const rotationDir = `${pkiDir}/rotation`;
export const newDir = `${rotationDir}/new`;
const oldDir = `${rotationDir}/old`;

/** The generations that a node trusts. The first one signs. */
export type Trust = readonly ['old', 'new'] | readonly ['new', 'old'] | readonly ['new'];

const publicFiles = [...Object.values(authorityPaths).map((path) => `${path}.crt`), 'sa.pub'];
const keyFiles = [...Object.values(authorityPaths), 'sa'].map((path) => `${path}.key`);

export const oldFilesKept: AnyResource = command('old CAs', {
  what: `copy to ${oldDir}`,
  unless: sh`[ -d ${oldDir} ]`,
  run: sh`mkdir -p ${oldDir}.part && cd ${pkiDir} || exit 1
for name in ${publicFiles} ${keyFiles}; do [ ! -f "$name" ] || cp -pL --parents "$name" ${oldDir}.part || exit 1; done
sync -f . && mv ${oldDir}.part ${oldDir}`,
});

/** `config` is kubeadm's, which sets the lifetime. kubeadm skips the CA of an external etcd. */
export const newFilesGenerated = (config: string): AnyResource =>
  command('new CAs', {
    what: 'generate the CAs and a service account key',
    stdin: config,
    unless: sh`[ -d ${newDir} ]`,
    run: sh`${runCertPhases(['ca', 'front-proxy-ca', 'etcd-ca'])}
openssl genrsa -out "$d/sa.key" 2048 2>/dev/null && openssl pkey -in "$d/sa.key" -pubout -out "$d/sa.pub" || exit 1
rm "$d/config" "$d/log" && sync -f "$d" && mv "$d" ${newDir}`,
  });

/** Returns the new files of the control-plane node `source`, for another one. */
export async function copyNewFiles(source: HostHandle): Promise<readonly AnyResource[]> {
  const folders = [newDir, `${newDir}/etcd`].map(async (folder) =>
    Object.entries(await source.read(fileContentsProbe(folder))).map(([name, content]) =>
      file(`${folder}/${name}`, { ...rootFile, content, mode: 0o600 }),
    ),
  );
  return (await Promise.all(folders)).flat();
}

const hasNewCa = sh`case $(cat ${caHistoryFile} 2>/dev/null) in *"$(cat ${newDir}/ca.crt)"*) ;; *) false ;; esac`;

export const historyRecorded: AnyResource = command(caHistoryFile, {
  what: 'add the old and the new CA',
  unless: hasNewCa,
  run: sh`cat ${oldDir}/ca.crt ${newDir}/ca.crt >>${caHistoryFile}`,
});

/** Keys come first, because the time of ca.crt decides whether a component has loaded all of the files. */
export function installedAuthorities(trust: Trust): AnyResource {
  const eachOutdated = (action: Script): Script => sh`content() {
  for generation in ${trust}; do
    awk 1 ${rotationDir}/"$generation/$1" || return 1
    case $1 in *.key) break ;; esac
  done
}
for name in ${keyFiles} ${publicFiles.toReversed()}; do
  [ ! -f ${newDir}/"$name" ] || [ "$(content "$name")" = "$(cat ${pkiDir}/"$name")" ] || ${action} || exit 1
done`;
  return command('CA files', {
    what: `trust the ${trust.join(' and the ')} CAs`,
    unless: eachOutdated(sh`false`),
    run: lines(sh`trap '' HUP PIPE`, defineRewrite, eachOutdated(sh`rewrite ${pkiDir}/"$name" content "$name"`)),
  });
}

export const kubeconfigsUpdated: AnyResource = editedFiles(
  'kubeconfigs',
  'embed ca.crt',
  kubeconfigFiles,
  sh`"s|certificate-authority-data: .*|certificate-authority-data: $(base64 -w 0 <${caFile})|"`,
);

/** kube-controller-manager refuses to sign with a file of two certificates: kubernetes/kubeadm#1350. */
export const withSigner = (manifest: string, trust: Trust): string =>
  manifest.replace(
    /(?<=--cluster-signing-cert-file=).*/,
    trust.length === 1 ? caFile : `${rotationDir}/${trust[0]}/ca.crt`,
  );

/** A kubelet that starts without the file gets a new certificate. */
export const oldCertificateRemoved = (path: string): AnyResource =>
  command(path, {
    what: 'remove the certificate of the old CA',
    unless: sh`[ ! -e ${path} ] || openssl verify -partial_chain -CAfile ${newDir}/ca.crt ${path}`,
    run: sh`rm ${path}`,
  });
