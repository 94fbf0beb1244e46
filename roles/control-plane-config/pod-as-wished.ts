import { type Resource, type Script, sh } from '../../lib/index.ts';
import { replaceStaticPod, type StaticPod, staticPodManifestPath } from '../../lib/kubernetes/internal.ts';
import { asItBegan, podChanges } from './pods.ts';

/** The pod runs as `wished` says, and `well` exits 0; else it runs as before, and this fails with what it said. */
export function podAsWished(pod: StaticPod, wished: string, well: Script): Resource<string> {
  return {
    kind: 'static-pod',
    id: pod,
    probe: {
      script: sh`cat ${staticPodManifestPath(pod)} 2>/dev/null || :`,
      parse: (out) => out.toString('utf8'),
    },
    diff: (have) => podChanges(have, wished),
    async apply(host, have) {
      const stdin = pod === 'etcd' && have !== '' ? asItBegan(wished, have) : wished;
      await host.run(replaceStaticPod(pod, well), { stdin, what: `start ${pod} anew`, timeout: 400 });
    },
  };
}
