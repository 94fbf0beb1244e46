import { z } from 'zod';
import { defineApiGet, parseApiObjects, systemObjectPath } from '../../kube/api/api-get.ts';
import { mergeConfigFields } from '../../kube/api/component-config.ts';
import { type ApiServer, defineKubectl } from '../../kube/api/kubectl.ts';
import { concurrentProbe, type Probe, type Resource, sh } from '../../lib/index.ts';
import { getAtPath } from '../../lib/internal.ts';

/** Set on the ConfigMap when konverge changes it, and on the pod template when the pods are restarted. */
export const changedAnnotation = 'konverge/changed';

/** Undefined if the cluster has no kube-proxy. */
type KubeProxy =
  | {
      readonly config: string;
      readonly changed: string | undefined;
      readonly started: string | undefined;
      /** Its removal or installation was interrupted. */
      readonly isUnfinished: boolean;
    }
  | undefined;

const removalRecord = 'konverge-kube-proxy';

const strings = z.record(z.string(), z.string()).default({});
const annotated = z.object({ metadata: z.object({ annotations: strings }) });
const objects = z.tuple([annotated.extend({ data: strings }), z.object({ spec: z.object({ template: annotated }) })]);

export const kubeProxyProbe = (api: ApiServer): Probe<KubeProxy> => ({
  script: concurrentProbe(sh`${defineApiGet(api)}
api_get ${systemObjectPath('ConfigMap', 'kube-proxy')} ${systemObjectPath('DaemonSet', 'kube-proxy')} ${systemObjectPath('ConfigMap', removalRecord)}`),
  parse(out) {
    const all = parseApiObjects(out.toString('utf8'));
    const found = all.filter((object) => getAtPath(object, ['metadata', 'name']) !== removalRecord);
    if (found.length < 2) return undefined;
    const [{ metadata, data }, { spec }] = objects.parse(found);
    return {
      config: data['config.conf'] ?? '',
      changed: metadata.annotations[changedAnnotation],
      started: spec.template.metadata.annotations[changedAnnotation],
      isUnfinished: found.length < all.length,
    };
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
      const annotations = { [changedAnnotation]: changed };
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
