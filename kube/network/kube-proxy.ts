import { stringify } from 'yaml';
import { z } from 'zod';
import { type Probe, type Resource, type Script, sh } from '../../lib/index.ts';
import { getAtPath } from '../../lib/internal.ts';
import { mergeConfigFields, removeConfigFields } from '../api/component-config.ts';
import { type ApiServer, defineKubectl, patchConfigMap } from '../api/kubectl.ts';
import { clusterRecord } from '../api/record.ts';
import { writeTempConfig } from '../kubeadm/config.ts';
import { parseDocuments } from '../manifests/cluster-manifest.ts';
import { criSocket } from '../paths.ts';

/** Exists while the vars turn kube-proxy off. A kube-proxy that somebody else removed is not installed again. */
const record = clusterRecord('kube-proxy', () => z.object({ version: z.literal(1), removed: z.literal(true) }));

interface Presence {
  readonly isRecorded: boolean;
  /** Those of the DaemonSet and the ConfigMap that exist. */
  readonly objects: readonly string[];
  /** kubeadm's ClusterConfiguration. */
  readonly stored: string;
}

const objects = ['daemonset/kube-proxy', 'configmap/kube-proxy'];

const presenceProbe = (api: ApiServer): Probe<Presence> => ({
  script: sh`${defineKubectl(api)}
${record.print} && echo &&
  k -n kube-system get ${objects} --ignore-not-found -o 'jsonpath={range .items[*]}{.kind} {end}' && echo &&
  k -n kube-system get configmap kubeadm-config -o 'jsonpath={.data.ClusterConfiguration}'`,
  parse(out) {
    const [stored = '', kinds = '', ...configuration] = out.toString('utf8').split('\n');
    return {
      isRecorded: record.parse(stored) !== undefined,
      objects: kinds.split(' ').filter((kind) => kind !== ''),
      stored: configuration.join('\n'),
    };
  },
});

const disabled = { proxy: { disabled: true } };
const getApiVersion = (stored: string): unknown => getAtPath(parseDocuments(stored)[0], ['apiVersion']);

/** v1beta3 has no such field. There, kubeadm leaves kube-proxy out if its ConfigMap is missing. */
const withoutProxy = (stored: string): string =>
  getApiVersion(stored) === 'kubeadm.k8s.io/v1beta3' ? stored : mergeConfigFields(stored, disabled);

const store = (text: string): Script => patchConfigMap('kubeadm-config', 'ClusterConfiguration', text);

/** Deletes kube-proxy, and tells kubeadm not to install it again. */
export const kubeProxyAbsent = (api: ApiServer): Resource<Presence> => ({
  kind: 'kube-proxy',
  id: 'DaemonSet',
  probe: presenceProbe(api),
  diff: (state) => [
    ...state.objects.map((kind) => ({ path: `delete the ${kind} kube-proxy` })),
    ...(state.isRecorded && withoutProxy(state.stored) === state.stored
      ? []
      : [{ path: 'record that the cluster has no kube-proxy' }]),
  ],
  async apply(host, { stored }) {
    await host.run(
      sh`${defineKubectl(api)}
${record.write({ version: 1, removed: true })} &&
  k -n kube-system delete ${objects} --ignore-not-found &&
  ${store(withoutProxy(stored))}`,
      { what: 'delete kube-proxy' },
    );
  },
});

/** Installs kube-proxy if konverge removed it, or in any case with `always`. It gets the cluster's stored version. */
export const kubeProxyPresent = (
  fields: Readonly<Record<string, unknown>>,
  api: ApiServer,
  always: boolean,
): Resource<Presence> => ({
  kind: 'kube-proxy',
  id: 'DaemonSet',
  probe: presenceProbe(api),
  diff: (state) =>
    state.isRecorded || (always && state.objects.length < objects.length) ? [{ path: 'install kube-proxy' }] : [],
  async apply(host, state) {
    const stored = removeConfigFields(state.stored, disabled);
    const documents = [
      {
        apiVersion: getApiVersion(stored),
        kind: 'InitConfiguration',
        localAPIEndpoint: { advertiseAddress: api.address, bindPort: api.port },
        nodeRegistration: { criSocket },
      },
      { apiVersion: 'kubeproxy.config.k8s.io/v1alpha1', kind: 'KubeProxyConfiguration', ...fields },
    ];
    // kubeadm creates the DaemonSet before the permissions of its pods, so the record is removed only after the whole phase.
    await host.run(
      sh`${writeTempConfig('kube-proxy')}
${defineKubectl(api)}
${record.write({ version: 1, removed: true })} && ${store(stored)} || exit 1
kubeadm init phase addon kube-proxy --config "$d/config.yaml" >"$d/log" 2>&1 </dev/null || { tail -n 20 "$d/log" >&2; exit 1; }
${record.remove}`,
      {
        stdin: [...documents.map((document) => stringify(document, { version: '1.1' })), stored].join('---\n'),
        what: 'kubeadm init phase addon kube-proxy',
      },
    );
  },
});
