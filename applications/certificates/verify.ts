// Asks the host's openssl whether clients accept a certificate: a CA can limit names, usages and the length of a chain.

import { generateKeyPairSync, type X509Certificate } from 'node:crypto';
import { type Fault, fault, type Reader, refuseFault, type Script, sh } from '../../lib/index.ts';
import type { Signer } from './authority.ts';
import { formatNames } from './names.ts';
import { curve, type Terms, usageIds } from './openssl.ts';

/** Debian, Ubuntu and RHEL accept no shorter key for TLS. */
const minRsaBits = 2048;

/** Prints openssl's errors for the certificate that `printCertificate` prints. Dates are checked on the controller. */
export function printVerification(printCertificate: Script, { usages }: Terms, { path }: Signer): Script {
  const purposes = usages.includes(usageIds.clientAuth) ? ['sslserver', 'sslclient'] : ['sslserver'];
  // The list of intermediates must not be empty, so it includes the anchor.
  return sh`for purpose in ${purposes}; do
  printf %s ${String(path.at(-1))} | { printf %s ${path.join('')} | { { ${printCertificate}; } |
    openssl verify -no_check_time -partial_chain -purpose "$purpose" -no-CApath -CAfile /dev/fd/3 -untrusted /dev/fd/4
  } 4<&0; } 3<&0 2>&1
done | grep '^error [0-9]' || :`;
}

/** Describes the output of `printVerification`. */
export function describeRejection(output: string, { names }: Terms): Fault | undefined {
  const [, reason] = /^error \d+ at \d+ depth lookup: ?(.+)$/m.exec(output) ?? [];
  if (reason === undefined) return undefined;
  return fault('certificate-rejected', {
    message: `clients reject a certificate for ${formatNames(names)} from this CA: ${reason}`,
    fix: "use names and a usage that the CA and its issuers permit, or set `ca` to another one; 'openssl x509 -text' shows their limits",
  });
}

export function describeWeakKey({ publicKey }: X509Certificate, key: string): Fault | undefined {
  const bits = publicKey.asymmetricKeyDetails?.modulusLength ?? minRsaBits;
  if (bits >= minRsaBits) return undefined;
  return fault('certificate-rejected', {
    message: `${key} has ${bits} bits, and servers and clients require ${minRsaBits}`,
    fix: 'delete the key, so that the next run generates one',
  });
}

/** Verifies a certificate for a key that is then discarded, so that `--check` can do it too. @throws Refused */
export async function assertAccepted(host: Reader, terms: Terms, signer: Signer): Promise<void> {
  const { signCertificate } = await import('./sign.ts');
  const sample = await signCertificate(generateKeyPairSync('ec', { namedCurve: curve }).publicKey, terms, signer);
  const script = printVerification(sh`printf %s ${sample}`, terms, signer);
  const { stdout } = await host.run(script, { what: "check the CA's limits" });

  const rejection = describeRejection(stdout.toString(), terms);
  const refusal = rejection && refuseFault(rejection);
  if (refusal !== undefined) throw refusal;
}
