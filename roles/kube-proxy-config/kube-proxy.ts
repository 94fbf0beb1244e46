import { z } from 'zod';
import { defineApiGet, parseApiObjects, systemObjectPath } from '../../kube/api/api-get.ts';
import { type ApiServer, defineKubectl } from '../../kube/api/kubectl.ts';
import { concurrentProbe, KonvergeError, type Probe, type Resource, type Script, sh } from '../../lib/index.ts';
import { getAtPath, poll, shellFile } from '../../lib/internal.ts';

/** Set on the ConfigMap when konverge changes it, and on the pod template when the pods are restarted. */
export const changedAnnotation = 'konverge/changed';

/** Undefined if the cluster has no kube-proxy. */
export type KubeProxy =
  | {
      readonly config: string;
      readonly changed: string | undefined;
      readonly started: string | undefined;
      /** Whether all pods are ready, and run with `config`. */
      readonly isWorking: boolean;
      /** Its removal or installation was interrupted. */
      readonly isUnfinished: boolean;
    }
  | undefined;

const removalRecord = 'konverge-kube-proxy';

const strings = z.record(z.string(), z.string()).default({});
const annotated = z.object({ metadata: z.object({ annotations: strings }) });
const counts = z
  .object({ numberReady: z.number().default(0), desiredNumberScheduled: z.number().default(0) })
  .prefault({});
const objects = z.tuple([
  annotated.extend({ data: strings }),
  z.object({ spec: z.object({ template: annotated }), status: counts }),
]);

export const kubeProxyProbe = (api: ApiServer): Probe<KubeProxy> => ({
  script: concurrentProbe(sh`${defineApiGet(api)}
api_get ${systemObjectPath('ConfigMap', 'kube-proxy')} ${systemObjectPath('DaemonSet', 'kube-proxy')} ${systemObjectPath('ConfigMap', removalRecord)}`),
  parse(out) {
    const all = parseApiObjects(out.toString('utf8'));
    const found = all.filter((object) => getAtPath(object, ['metadata', 'name']) !== removalRecord);
    if (found.length < 2) return undefined;
    const [{ metadata, data }, { spec, status }] = objects.parse(found);
    const changed = metadata.annotations[changedAnnotation];
    const started = spec.template.metadata.annotations[changedAnnotation];
    return {
      config: data['config.conf'] ?? '',
      changed,
      started,
      isWorking: changed === started && status.numberReady > 0 && status.numberReady === status.desiredNumberScheduled,
      isUnfinished: found.length < all.length,
    };
  },
});

const defineRollOut = shellFile(new URL('./roll-out.sh', import.meta.url));

/** The exit code of `roll_out` after a rollback. */
const rolledBack = 65;

const defineWaits: Script = sh`wait_until() { ${poll(sh`"$@"`, { seconds: 120 })}; }
keeps() { ! ${poll(sh`! "$@"`, { seconds: 10 })}; }`;

const metadataOf = (changed: string | undefined) => ({ annotations: { [changedAnnotation]: changed ?? null } });

const configMapPatch = (config: string, changed: string | undefined): string =>
  JSON.stringify({ metadata: metadataOf(changed), data: { 'config.conf': config } });

/**
 * Edits the configuration and restarts the pods. The ConfigMap records the pending restart in case of an interruption.
 * One pod tries the change first, unless it `isRollback`.
 */
export function kubeProxyConfigured(
  edit: (config: string) => string,
  api: ApiServer,
  isRollback = false,
): Resource<KubeProxy> {
  return {
    kind: 'kube-proxy',
    id: isRollback ? 'previous KubeProxyConfiguration' : 'KubeProxyConfiguration',
    probe: kubeProxyProbe(api),
    diff(state) {
      if (state === undefined) return [];
      const { config, changed, started } = state;
      const text = { before: config, after: edit(config) };
      return [
        ...(text.after === text.before ? [] : [{ path: 'content differs', text }]),
        ...(changed === started ? [] : [{ path: 'restart the kube-proxy pods' }]),
      ];
    },
    async apply(host, state) {
      if (state === undefined) return;
      const config = edit(state.config);
      const changed = (config === state.config ? state.changed : undefined) ?? new Date().toISOString();
      const restart = JSON.stringify({ spec: { template: { metadata: metadataOf(changed) } } });
      const undo = isRollback ? '' : configMapPatch(state.config, state.changed);
      const { code, stdout } = await host.run(
        sh`${defineKubectl(api)}
${defineWaits}
${defineRollOut()}
roll_out ${configMapPatch(config, changed)} ${restart} ${undo}`,
        { what: 'update the kube-proxy configuration', okCodes: [0, rolledBack], timeout: 420 },
      );
      if (code !== rolledBack) return;
      const [node, ...log] = stdout.toString('utf8').trim().split('\n');
      throw new KonvergeError(
        'CommandFailed',
        `kube-proxy did not keep running on ${node}: its previous configuration was restored, and no other pod was restarted`,
        { said: log.join('\n'), fix: 'correct kubeadm.kubeProxy, and run again' },
      );
    },
  };
}
