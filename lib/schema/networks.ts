// Vars that hold several networks. They accept a list, and are parsed to the comma-separated form.

import { z } from 'zod';
import type { Diagnostic } from '../core/errors.ts';
import { canonicalNetworks, derivedNetworks, familyOf, parseNetwork } from '../core/ip.ts';

/** Checks one network. Host bits are rejected because kubeadm silently widens `10.96.0.0/8` to all of 10.0.0.0/8. */
export function findNetworkProblem(text: string): Diagnostic | undefined {
  const network = parseNetwork(text);
  const family = familyOf(text);
  const example = family === 'IPv4' ? '10.244.0.0/16' : 'fd00:10:244::/56';
  if (network === undefined)
    return { message: `'${text}' is not a valid ${family} network`, fix: `set it to a string such as ${example}` };
  if (!network.hasHostBits) return undefined;
  const fix = `write ${network.text} if you mean that network, or choose another such as ${example}`;
  return { message: `'${text}' has host bits set`, fix };
}

export function networkList(example: string, findProblem: (networks: readonly string[]) => Diagnostic | undefined) {
  const text = z.string().meta({ examples: [example] });
  return z.union([text, z.array(text).min(1)]).transform((input, context) => {
    const networks = [input].flat().flatMap((item) => item.split(',').map((network) => network.trim()));
    const problem = findProblem(networks);
    if (problem !== undefined)
      context.addIssue({ code: 'custom', message: problem.message, params: { fix: problem.fix, repeats: true } });
    return canonicalNetworks(networks.join(','));
  });
}

export const findInvalidNetwork = (networks: readonly string[]): Diagnostic | undefined =>
  networks.map(findNetworkProblem).find((problem) => problem !== undefined);

/** Any number of networks of both families, or `auto`. */
export const hostNetworks = networkList('192.168.10.0/24', (networks) =>
  networks.join() === derivedNetworks ? undefined : findInvalidNetwork(networks),
);
