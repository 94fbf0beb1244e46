// An unset `security.encryption`: a new cluster is encrypted, and a running one stays as it is.

import { staticPodManifestPath } from '../../../kube/control-plane/static-pod.ts';
import { parkedFolder } from '../../../kube/control-plane/stop.ts';
import { encryptionFlag, identity, listKeyNames } from '../../../kube/encryption/config.ts';
import { type EncryptionState, encryptionStateProbe, usesKeyFile } from '../../../kube/encryption/state.ts';
import type { Diagnostic, Guard } from '../../../lib/index.ts';
import type { RunningDefault } from '../../core/running-defaults.ts';
import { type ClusterHost, isControlPlane } from '../../core/topology.ts';
import type { ClusterVars } from '../../vars.ts';
import { effectiveKubeadm } from './components.ts';
import { getSecuritySetting } from './schema.ts';

/** A restore parks the manifest. */
const stateProbe = encryptionStateProbe([
  `${parkedFolder}/kube-apiserver.yaml`,
  staticPodManifestPath('kube-apiserver'),
]);

/** An encryption configuration of the operator's own counts as a setting. */
export const isEncryptionUnset = (vars: ClusterVars): boolean =>
  getSecuritySetting(vars, 'encryption') === undefined &&
  effectiveKubeadm(vars).apiServerExtraArgs[encryptionFlag] === undefined;

const needsDecision = (host: ClusterHost): boolean => isControlPlane(host) && isEncryptionUnset(host.vars);

/** Whether etcd may hold Secrets that need konverge's keys. The node may have lost its manifest or its key file. */
function needsKeys(state: EncryptionState): boolean {
  const { path, file } = state;
  if (usesKeyFile(state)) return file === undefined || listKeyNames(file.providers).length > 0;
  return path === undefined && (file?.providers[0] ?? identity) !== identity;
}

/** The var stays unset for a cluster in plain text, because `false` would hide that nobody has chosen it. */
export const encryptionDefault: RunningDefault<EncryptionState> = {
  probe: (host) => (needsDecision(host) ? stateProbe : undefined),
  decide({ hosts }) {
    const joined = hosts.flatMap(({ state, fact }) => (state === 'member' && fact?.joined === true ? fact : []));
    const isEncrypted = joined.length === 0 || joined.some(needsKeys);
    return ({ host }) => (isEncrypted && needsDecision(host) ? { security: { encryption: true } } : undefined);
  },
};

export const plainSecrets = {
  message: 'the Secrets in etcd are not encrypted, and security.encryption is not set',
  fix: 'set security.encryption: true and run npx konverge site, which restarts the API servers one at a time; to keep them in plain text, set it to false',
} as const satisfies Diagnostic;

/** Refuses a cluster that has Secrets in plain text until the operator has chosen. It needs the decided vars. */
export const plainSecretsGuard: Guard<ClusterVars> = {
  async check({ hosts, read }) {
    const problems = hosts.filter(needsDecision).map(async ({ name }) => {
      const state = await read(name, stateProbe);
      return state?.joined === true && state.path === undefined ? { ...plainSecrets, host: name } : [];
    });
    return (await Promise.all(problems)).flat().slice(0, 1);
  },
};
