import { concurrentProbe, type Probe, type Resource, sh } from '../../lib/index.ts';
import { type ApiServer, defineKubectl, mergeConfigFields } from '../../lib/kubernetes/internal.ts';

/** Set on the ConfigMap when konverge changes it, and on the pod template when the pods are restarted. */
const annotation = 'konverge/changed';

/** Undefined if the cluster has no kube-proxy. */
type KubeProxy =
  | { readonly config: string; readonly changed: string | undefined; readonly started: string | undefined }
  | undefined;

const template = `jsonpath={range .items[*]}{"@@"}{.metadata.annotations.${annotation}}{"\\n"}{.spec.template.metadata.annotations.${annotation}}{"\\n"}{.data.config\\.conf}{end}`;

export const kubeProxyProbe = (api: ApiServer): Probe<KubeProxy> => ({
  script: concurrentProbe(sh`${defineKubectl(api)}
k -n kube-system get --ignore-not-found configmap/kube-proxy daemonset/kube-proxy -o ${template}`),
  parse(out) {
    const [, configMap, daemonSet] = out.toString('utf8').split('@@');
    if (configMap === undefined || daemonSet === undefined) return undefined;
    const [changed, , ...config] = configMap.split('\n');
    return { config: config.join('\n'), changed, started: daemonSet.split('\n')[1] };
  },
});

/** Sets the fields and restarts the pods. The ConfigMap records the pending restart in case of an interruption. */
export function kubeProxyConfigured(fields: Readonly<Record<string, unknown>>, api: ApiServer): Resource<KubeProxy> {
  return {
    kind: 'kube-proxy',
    id: 'KubeProxyConfiguration',
    probe: kubeProxyProbe(api),
    diff(state) {
      if (state === undefined) return [];
      const { config, changed, started } = state;
      const text = { before: config, after: mergeConfigFields(config, fields) };
      return [
        ...(text.after === text.before ? [] : [{ path: 'content differs', text }]),
        ...(changed === started ? [] : [{ path: 'restart the kube-proxy pods' }]),
      ];
    },
    async apply(host, state) {
      if (state === undefined) return;
      const config = mergeConfigFields(state.config, fields);
      const changed = config === state.config ? state.changed : new Date().toISOString();
      const annotations = { [annotation]: changed };
      const configMapPatch = { metadata: { annotations }, data: { 'config.conf': config } };
      const daemonSetPatch = { spec: { template: { metadata: { annotations } } } };
      await host.run(
        sh`${defineKubectl(api)}
k -n kube-system patch configmap kube-proxy --type merge -p ${JSON.stringify(configMapPatch)} &&
  k -n kube-system patch daemonset kube-proxy --type merge -p ${JSON.stringify(daemonSetPatch)}`,
        { what: 'update the kube-proxy configuration' },
      );
    },
  };
}
