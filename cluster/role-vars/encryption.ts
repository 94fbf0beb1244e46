import { type Play, play } from '../../lib/index.ts';
import { secretsEncryption } from '../../roles/secrets-encryption/index.ts';
import type { ClusterVars } from '../schema/index.ts';
import { getSecuritySetting } from '../security/schema.ts';
import { type ClusterHost, externalEtcd } from '../topology.ts';
import type { GroupLookup } from './index.ts';

const titles = {
  prepare: 'Prepare the encryption of Secrets',
  finish: 'Complete the encryption of Secrets',
  rotate: 'Rotate the key that encrypts Secrets',
} as const;

/**
 * Returns a play that applies `security.encryption`: `prepare` belongs before nodes join, and `finish` after the role
 * control-plane-config. Neither has a step if the var is unset.
 */
export function encryptionPlay(
  step: keyof typeof titles,
  { group, isSelected }: { readonly group: GroupLookup; readonly isSelected?: (name: string) => boolean },
): Play<ClusterVars> {
  const controlPlanes = group('controlPlane');
  const role = secretsEncryption
    .for(({ vars }: ClusterHost) => ({
      step,
      enabled: getSecuritySetting(vars, 'encryption') === true,
      excluded: controlPlanes.hosts.map(({ name }) => name).filter((name) => isSelected?.(name) === false),
      apiPort: vars.cluster.apiPort,
      externalEtcd: externalEtcd(vars, group('etcd')),
    }))
    .when(({ vars }) => step === 'rotate' || getSecuritySetting(vars, 'encryption') !== undefined);
  return play(titles[step], controlPlanes, [role], { anyErrorsFatal: true });
}
