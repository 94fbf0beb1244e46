import { command, file, type Probe, type Resource, type Script, type Secret, sh, waitFor } from '../../lib/index.ts';
import { composedSecret, named, rootFile } from '../../lib/internal.ts';
import { staticPodManifestPath } from '../control-plane/static-pod.ts';
import { adminConf } from '../paths.ts';
import { encryptionFile, findEncryptionPath, identity, type Providers } from './config.ts';

/** What a control-plane node has, without the values of its keys. */
export interface EncryptionState {
  readonly joined: boolean;
  /** The encryption configuration that the API server's manifest names. */
  readonly path: string | undefined;
  /** Undefined if the node does not have konverge's file. */
  readonly file: { readonly providers: Providers; readonly sha256: string; readonly isPrivate: boolean } | undefined;
}

const apiServerManifest = staticPodManifestPath('kube-apiserver');

/** Exits 0 if only root can read the file. */
const checkFilePrivate: Script = sh`[ "$(stat -L -c %a:%u ${encryptionFile})" = 600:0 ]`;

/** `manifests` lists where the API server's manifest may be. */
export const encryptionStateProbe = (manifests: readonly string[] = [apiServerManifest]): Probe<EncryptionState> => ({
  script: named(
    'encryption-state',
    sh`[ ! -e ${adminConf} ] || echo joined
for manifest in ${manifests}; do
  [ ! -f "$manifest" ] || { echo joined; grep -e --encryption-provider-config= "$manifest"; }
done
[ -f ${encryptionFile} ] || exit 0
echo "sha256 $(sha256sum <${encryptionFile})"
! ${checkFilePrivate} || echo private
sed -n -e 's/^ *- name: \([A-Za-z0-9-]*\)$/provider \1/p' -e ${`s/^ *- identity:.*/provider ${identity}/p`} ${encryptionFile}`,
  ),
  parse(out) {
    const text = out.toString('utf8');
    const sha256 = /^sha256 (\w{64})/m.exec(text)?.[1];
    const providers = [...text.matchAll(/^provider (.+)$/gm)].map(([, name = '']) => name);
    return {
      joined: /^joined$/m.test(text),
      path: findEncryptionPath(text),
      file: sha256 === undefined ? undefined : { providers, sha256, isPrivate: /^private$/m.test(text) },
    };
  },
});

/** Whether the API server is configured with konverge's file. */
export const usesKeyFile = ({ path }: EncryptionState): boolean => path === encryptionFile;

/** Whether all nodes use the same file with one key. That is written only after all Secrets have been rewritten. */
export const isEncrypted = (nodes: readonly EncryptionState[]): boolean =>
  nodes.every((node) => {
    const [key = identity, ...others] = node.file?.providers ?? [];
    return usesKeyFile(node) && key !== identity && others.length === 0 && node.file?.sha256 === nodes[0]?.file?.sha256;
  });

/** Reads the file with its keys, or undefined if there is none. */
export const keyFileProbe: Probe<Secret<string> | undefined> = {
  // Must never fail: the output of a failed probe is displayed.
  script: sh`cat ${encryptionFile} 2>/dev/null; exit 0`,
  parse: (out) => (out.length === 0 ? undefined : composedSecret(out.toString('utf8'))),
};

export const keyFileKind = 'encryption-keys';

/** Writes one version of the file. A run writes several, so each has its own `id`, and none is a `file` to the engine. */
export function keyFile(id: string, change: string, content: Secret<string>): Resource<unknown> {
  const written: Resource<unknown> = file(encryptionFile, { ...rootFile, content, mode: 0o600 });
  return {
    kind: keyFileKind,
    id,
    probe: written.probe,
    diff: (state, prior) => (written.diff(state, prior).length === 0 ? [] : [{ path: change }]),
    apply: (host, state, prior) => written.apply(host, state, prior),
  };
}

export const privateKeyFile = (): Resource<unknown> =>
  command(`mode of ${encryptionFile}`, {
    what: 'make the encryption keys readable only by root',
    unless: checkFilePrivate,
    run: sh`chown 0:0 ${encryptionFile} && chmod 600 ${encryptionFile}`,
  });

/** A scheduled backup copies the keys after its snapshot, which may still need the ones that are about to be removed. */
export const waitForScheduledBackup = (): Resource<unknown> =>
  waitFor('no scheduled backup is running', {
    until: sh`[ "$(systemctl is-active konverge-backup.service 2>/dev/null)" != activating ]`,
    seconds: 1800,
    fix: 'check `journalctl -u konverge-backup`, then run the same command again to resume',
  });
