import { type ConfigApi, componentDocuments, type JoinInput } from './config-input.ts';
import { clusterFields, initFields, limitOn, localAPIEndpoint, nodeRegistration } from './config-parts.ts';
import { formatEndpoint } from './settings.ts';

const apiVersion = 'kubeadm.k8s.io/v1beta4';
const asList = (flags: Readonly<Record<string, string>>): unknown =>
  Object.entries(flags).map(([name, value]) => ({ name, value }));

/** All that kubeadm waits for; a single question to the API gets a fifth, which is kubeadm's own measure too. */
function timeouts({ machine, settings }: Pick<JoinInput, 'machine' | 'settings'>) {
  const limit = limitOn(machine, settings);
  const whole = `${limit}s`;
  return {
    controlPlaneComponentHealthCheck: whole,
    kubeletHealthCheck: whole,
    tlsBootstrap: whole,
    discovery: whole,
    kubernetesAPICall: `${Math.ceil(limit / 5)}s`,
  };
}

/** Kubernetes 1.31 and later: flags are lists, every time limit is in `timeouts`. @see kubeadm-config.v1beta4 */
export const v1beta4: ConfigApi = {
  init: (input) => [
    { apiVersion, ...initFields(input, asList), timeouts: timeouts(input) },
    { apiVersion, ...clusterFields(input, asList) },
    ...componentDocuments(input.settings),
  ],
  join({ settings, machine, token, caCertHash, certificateKey }) {
    return {
      apiVersion,
      kind: 'JoinConfiguration',
      nodeRegistration: nodeRegistration(settings, machine, asList),
      discovery: {
        bootstrapToken: { token, apiServerEndpoint: formatEndpoint(settings), caCertHashes: [caCertHash] },
      },
      timeouts: timeouts({ machine, settings }),
      ...(certificateKey === undefined
        ? {}
        : { controlPlane: { localAPIEndpoint: localAPIEndpoint(settings, machine), certificateKey } }),
    };
  },
};
