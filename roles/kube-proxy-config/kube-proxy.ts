import { concurrentProbe, type Probe, type Resource, sh } from '../../lib/index.ts';
import { type ApiServer, defineKubectl, mergeConfigFields } from '../../lib/kubernetes/internal.ts';

/** On the ConfigMap once we have changed it, and on the pods that were started since. */
const note = 'konverge/changed';

/** undefined = there is no kube-proxy */
export type KubeProxy =
  | { readonly config: string; readonly changed: string | undefined; readonly started: string | undefined }
  | undefined;

const template = `jsonpath={range .items[*]}{"@@"}{.metadata.annotations.${note}}{"\\n"}{.spec.template.metadata.annotations.${note}}{"\\n"}{.data.config\\.conf}{end}`;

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

/** kube-proxy runs with these fields on every Node. That its pods have to start anew is noted where they are changed, and so never lost. */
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
        ...(text.after === text.before ? [] : [{ path: 'content', from: 'not as wished', to: 'as wished', text }]),
        ...(changed === started ? [] : [{ path: 'pods', from: 'started before that', to: 'started anew' }]),
      ];
    },
    async apply(host, state) {
      if (state === undefined) return;
      const config = mergeConfigFields(state.config, fields);
      const changed = config === state.config ? state.changed : new Date().toISOString();
      const annotations = { [note]: changed };
      const toConfig = { metadata: { annotations }, data: { 'config.conf': config } };
      const toPods = { spec: { template: { metadata: { annotations } } } };
      await host.run(
        sh`${defineKubectl(api)}
k -n kube-system patch configmap kube-proxy --type merge -p ${JSON.stringify(toConfig)} &&
  k -n kube-system patch daemonset kube-proxy --type merge -p ${JSON.stringify(toPods)}`,
        { what: 'set kube-proxy' },
      );
    },
  };
}
