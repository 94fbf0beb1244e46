// The two certificates that the CA of an external etcd issues. The roles, the renewal timer and `rotate-ca` share them.

import type { HostHandle, HostView, Resource } from '../../../lib/index.ts';
import type { CertificateFiles, KeyPairFiles, SigningTerms } from './certificate.ts';
import { signedCertificate, signingProbe } from './certificate.ts';
import { account, memberFiles } from './paths.ts';

export interface Identity extends Pick<SigningTerms, 'sans' | 'usage'> {
  /** The subject's common name. */
  readonly name: string;
  readonly files: CertificateFiles;
}

/** A member uses one certificate as a server, as a peer and for etcdctl. */
export const memberIdentity = ({ name, address }: Pick<HostView, 'name' | 'address'>): Identity => ({
  name,
  sans: [name, address, 'localhost', '127.0.0.1'],
  usage: 'serverAuth,clientAuth',
  files: { ...memberFiles, owner: account },
});

/** What the certificates of all API servers have in common. */
export const clientSubject = { name: 'kube-apiserver-etcd-client', sans: [], usage: 'clientAuth' } as const;

export const clientIdentity = ({ certFile, keyFile }: KeyPairFiles): Identity => ({
  ...clientSubject,
  files: { certFile, keyFile, owner: 'root' },
});

/** An etcd host that has a CA with its key. */
export interface Signer {
  readonly handle: Pick<HostHandle, 'read'>;
  /** The CA certificate, or undefined in a dry run if it does not exist yet. */
  readonly pem: string | undefined;
  /** Default: the CA in use. */
  readonly ca?: KeyPairFiles;
}

interface Lifetime {
  readonly days: number;
  /** The certificate is reissued when fewer than this many days remain. */
  readonly renewBelow: number;
  /** A certificate in PEM format that is replaced even if it is valid. */
  readonly replace?: string | undefined;
}

/** Ensures that the host has a certificate for this identity from the CA of `signer`. etcd and its clients need no restart. */
export const issuedCertificate = (
  { name, sans, usage, files }: Identity,
  { handle, pem, ca }: Signer,
  { days, renewBelow, replace }: Lifetime,
): Resource<unknown> =>
  signedCertificate(files, { name, sans, authority: pem, renewBelow, replace }, (request) =>
    handle.read(signingProbe({ request, sans, usage, days, ca })),
  );
