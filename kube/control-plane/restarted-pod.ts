import { lines, type Resource, type Script, sh } from '../../lib/index.ts';
import type { ApiServer } from '../api/kubectl.ts';
import { withAnnotation } from '../certificates/restart.ts';
import { runRestart } from './restart-outcome.ts';
import { manifestProbe, type StaticPod } from './static-pod.ts';
import { restartStaticPod, restartTimeout } from './static-pod-lifecycle.ts';

/** Restarts a pod whose manifest is up to date. `before` runs first. */
export function restartedPod(pod: StaticPod, api: ApiServer, reason: string, before: Script = sh`:`): Resource<string> {
  const stamp = new Date().toISOString();
  return {
    kind: 'static-pod',
    id: pod,
    probe: manifestProbe(pod),
    diff: (manifest) => (manifest.includes(stamp) ? [] : [{ path: `restart (${reason})` }]),
    async apply(host, manifest) {
      await runRestart(host, lines(before, restartStaticPod(pod, api)), {
        pods: [pod],
        stdin: withAnnotation(manifest, stamp),
        what: `restart ${pod}`,
        timeout: restartTimeout,
      });
    },
  };
}
