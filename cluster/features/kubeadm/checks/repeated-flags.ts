import { usesV1beta4 } from '../../../../kube/kubeadm/config.ts';
import { issuerFlag, splitFlagValues } from '../../../../kube/kubeadm/repeated-flags.ts';
import type { Problem } from '../../../../lib/index.ts';
import { isAtLeast, minorVersion } from '../../../../lib/internal.ts';
import { at, error, fault } from '../../../core/problems.ts';
import type { FlagSet } from './flags.ts';

/** The first patch releases whose kubeadm keeps the order of repeated flags: kubernetes/kubernetes#135400. */
const orderedSince = ['1.32.12', '1.33.8', '1.34.4', '1.35.1'];

function keepsOrder(version: string): boolean {
  const first = orderedSince.find((patch) => minorVersion(patch) === minorVersion(version));
  return isAtLeast(version, first ?? '1.36');
}

export function checkRepeatedFlags({ path, flags, version }: FlagSet): readonly Problem[] {
  return Object.entries(flags).flatMap(([flag, text]) => {
    const values = splitFlagValues(text);
    if (values.length > 1 && !usesV1beta4({ version })) {
      const problem = error(
        `kubeadm ${version} cannot repeat a flag`,
        'upgrade to 1.31 or later first, or give one value',
      );
      return at([...path, flag], problem);
    }
    return flag === issuerFlag ? at([...path, flag], checkIssuers(values, version)) : [];
  });
}

/** The first issuer signs new tokens. */
function checkIssuers(issuers: readonly string[], version: string): Problem | undefined {
  if (new Set(issuers).size < issuers.length) return error('has an issuer twice', 'remove one of the two');
  if (issuers.some((issuer) => issuer.includes(','))) {
    const fix = 'write a list, with the issuer of new tokens first';
    return fault('issuer-with-comma', 'has a comma, but the API server takes the text as one issuer', fix);
  }

  const [signer] = issuers.toSorted();
  if (signer === issuers[0] || keepsOrder(version)) return undefined;
  return error(
    `kubeadm ${version} sorts the issuers, so ${signer} would sign new tokens`,
    `upgrade to ${orderedSince.join(', ')} or a later patch release first`,
  );
}
