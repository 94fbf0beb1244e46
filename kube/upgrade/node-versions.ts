import { type Probe, type Script, sh } from '../../lib/index.ts';
import { named } from '../../lib/internal.ts';
import { kubectlAsKubelet } from '../api/kubectl.ts';
import { parseNode, printNodeIfExists } from '../api/nodes.ts';

/** The versions of a node's components. A missing component has an empty version. */
export interface NodeVersions {
  readonly kubelet: string;
  readonly containerd: string;
  readonly runc: string;
}

export type RuntimeVersions = Omit<NodeVersions, 'kubelet'>;

export const printRuntimeVersions = (runcPath: string): Script =>
  sh`echo "containerd $(/usr/local/bin/containerd --version 2>/dev/null)"
${runcPath} --version 2>/dev/null | head -n 1`;

export function parseRuntimeVersions(text: string): RuntimeVersions {
  // `containerd github.com/containerd/containerd v1.7.2 …`, `runc version 1.1.5+ds1`
  const [, containerd = ''] = /^containerd .*?\bv?(\d+\.\d+\.\d+)/m.exec(text) ?? [];
  const [, runc = ''] = /^runc version v?(\d+\.\d+\.\d+)/m.exec(text) ?? [];
  return { containerd, runc };
}

/**
 * Reads the kubelet version from the Node, which reflects the running process rather than the package. If
 * the Node cannot be read, that version is empty and `problem` is the reason.
 */
export function nodeVersionsProbe(name: string, runcPath: string): Probe<NodeVersions & { readonly problem?: string }> {
  return {
    script: named(
      'node-versions',
      sh`${printRuntimeVersions(runcPath)}
{ errors=$(${printNodeIfExists(name, { kubectl: kubectlAsKubelet })} 2>&1 >&3); } 3>&1 ||
  printf '\n#problem %s\n' "\${errors:-kubectl timed out}"`,
    ),
    parse(out) {
      const [text = '', errors] = out.toString('utf8').split('\n#problem ');
      const problem = errors?.trim().split('\n').at(-1);
      const node = text.split('\n').findLast((line) => line.includes('|'));
      return {
        ...parseRuntimeVersions(text),
        kubelet: parseNode(node ?? '')?.version ?? '',
        ...(problem && { problem }),
      };
    },
  };
}
