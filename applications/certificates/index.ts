// What 'konverge/certificates' exports.

export { type AcmeCertificate, acmeCertificate, acmeCertificateAbsent } from './acme-certificate.ts';
export type { AcmeCertificateOptions } from './acme-options.ts';
export type { CertificateAuthority } from './authority.ts';
export { type CertificateOptions, certificate } from './certificate.ts';
export type { KeyPairState } from './key-pair-state.ts';
