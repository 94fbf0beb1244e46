/** kubeadm mounts its PKI directory into the API server, a backup contains it, and a reset deletes it. */
export const encryptionFile = '/etc/kubernetes/pki/konverge-encryption.yaml';

export const encryptionFlag = 'encryption-provider-config';

/** The API server checks the file once a minute, so a change of keys needs no restart. */
export const encryptionFlags: Readonly<Record<string, string>> = {
  [encryptionFlag]: encryptionFile,
  [`${encryptionFlag}-automatic-reload`]: 'true',
};

/** Whether these flags of the API server select konverge's keys. */
export const hasEncryptionFlags = (flags: Readonly<Record<string, string>>): boolean =>
  flags[encryptionFlag] === encryptionFile;

/** Returns the encryption configuration that an API server's manifest names, if any. */
export const findEncryptionPath = (manifest: string): string | undefined =>
  /^ *- ["']?--encryption-provider-config=([^"'\n]+)/m.exec(manifest)?.[1];
