import { type Probe, scaledTimeout, sh } from '../../lib/index.ts';
import { kubeletConf, nodeTemplate, parseNode } from '../../lib/kubernetes/internal.ts';
import { runcPath } from '../runc/index.ts';

/** What a node runs, and has to run; '' = not there. */
export interface NodePrograms {
  readonly kubelet: string;
  readonly containerd: string;
  readonly runc: string;
}

/** The kubelet’s version is that of the one which runs, by its Node. */
export function nodePrograms(name: string): Probe<NodePrograms> {
  return {
    script: sh`echo "containerd $(/usr/local/bin/containerd --version 2>/dev/null)"
${runcPath} --version 2>/dev/null | head -n 1
timeout ${scaledTimeout(15)} kubectl --kubeconfig ${kubeletConf} --request-timeout=${scaledTimeout(10)}s get node ${name} --ignore-not-found -o ${nodeTemplate} 2>/dev/null
exit 0`,
    parse(out) {
      const text = out.toString('utf8');
      // `containerd github.com/containerd/containerd v1.7.2 …`, `runc version 1.1.5+ds1`
      const [, containerd = ''] = /^containerd .*?\bv?(\d+\.\d+\.\d+)/m.exec(text) ?? [];
      const [, runc = ''] = /^runc version v?(\d+\.\d+\.\d+)/m.exec(text) ?? [];
      const node = text.split('\n').findLast((line) => line.includes('|'));
      return { containerd, runc, kubelet: parseNode(node ?? '')?.version ?? '' };
    },
  };
}

/** What will restart, or change under running pods, in words; [] = there is no reason to send pods away. Pure. */
export const reasonsToDrain = (runs: NodePrograms, wished: NodePrograms): readonly string[] =>
  (['containerd', 'runc', 'kubelet'] as const)
    .filter((program) => runs[program] !== wished[program])
    .map((program) => `${program} ${runs[program] || 'missing'} → ${wished[program]}`);
