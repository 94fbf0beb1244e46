import { type ConfigApi, componentDocuments } from './config-input.ts';
import { clusterFields, initFields, limitOn, localAPIEndpoint, nodeRegistration } from './config-parts.ts';
import { formatEndpoint } from './settings.ts';

const apiVersion = 'kubeadm.k8s.io/v1beta3';
const asMap = (flags: Readonly<Record<string, string>>): unknown => flags;

/** Kubernetes before 1.31: flags are maps, time limits stand where they belong. @see kubeadm-config.v1beta3 */
export const v1beta3: ConfigApi = {
  init(input) {
    const { apiServer, ...cluster } = clusterFields(input, asMap);
    const timeoutForControlPlane = `${limitOn(input.machine, input.settings)}s`;
    return [
      { apiVersion, ...initFields(input, asMap) },
      { apiVersion, ...cluster, apiServer: { ...apiServer, timeoutForControlPlane } },
      ...componentDocuments(input.settings),
    ];
  },
  join({ settings, machine, token, caCertHash, certificateKey }) {
    const bootstrapToken = { token, apiServerEndpoint: formatEndpoint(settings), caCertHashes: [caCertHash] };
    return {
      apiVersion,
      kind: 'JoinConfiguration',
      nodeRegistration: nodeRegistration(settings, machine, asMap),
      discovery: { bootstrapToken, timeout: `${limitOn(machine, settings)}s` },
      ...(certificateKey === undefined
        ? {}
        : { controlPlane: { localAPIEndpoint: localAPIEndpoint(settings, machine), certificateKey } }),
    };
  },
};
