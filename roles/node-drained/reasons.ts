import { kubectlAsKubelet } from '../../kube/api/kubectl.ts';
import { nodeTemplate, parseNode } from '../../kube/api/nodes.ts';
import { type Probe, sh } from '../../lib/index.ts';
import { minorVersion, parseVersion } from '../../lib/internal.ts';
import { runcPath } from '../runc/index.ts';

/** The versions of a node's components. A missing component has an empty version. */
interface NodeVersions {
  readonly kubelet: string;
  readonly containerd: string;
  readonly runc: string;
}

/**
 * Reads the kubelet version from the Node, which reflects the running process rather than the package. If
 * the Node cannot be read, that version is empty and `problem` is the reason.
 */
export function nodeVersionsProbe(name: string): Probe<NodeVersions & { readonly problem?: string }> {
  return {
    script: sh`echo "containerd $(/usr/local/bin/containerd --version 2>/dev/null)"
${runcPath} --version 2>/dev/null | head -n 1
{ errors=$(${kubectlAsKubelet} get node ${name} --ignore-not-found -o ${nodeTemplate} 2>&1 >&3); } 3>&1 ||
  printf '\n#problem %s\n' "\${errors:-kubectl timed out}"`,
    parse(out) {
      const [text = '', errors] = out.toString('utf8').split('\n#problem ');
      const problem = errors?.trim().split('\n').at(-1);
      // `containerd github.com/containerd/containerd v1.7.2 …`, `runc version 1.1.5+ds1`
      const [, containerd = ''] = /^containerd .*?\bv?(\d+\.\d+\.\d+)/m.exec(text) ?? [];
      const [, runc = ''] = /^runc version v?(\d+\.\d+\.\d+)/m.exec(text) ?? [];
      const node = text.split('\n').findLast((line) => line.includes('|'));
      return { containerd, runc, kubelet: parseNode(node ?? '')?.version ?? '', ...(problem && { problem }) };
    },
  };
}

/** Lists the version changes that affect running pods. The list is empty if no drain is needed. */
export const listDrainReasons = (current: NodeVersions, desired: NodeVersions): readonly string[] =>
  (['containerd', 'runc', 'kubelet'] as const)
    .filter((component) => current[component] !== desired[component])
    .map((component) => `${component} ${current[component] || 'missing'} → ${desired[component]}`);

/** Describes an upgrade that containerd's RELEASES.md does not support: it allows the next minor version, and the next LTS. */
export function describeSkippedContainerd(from: string, to: string): string | undefined {
  if (from === '' || (minorVersion(from) === '1.7' && minorVersion(to) === '2.3')) return undefined;
  const [current, target] = [parseVersion(from), parseVersion(to)];
  const next =
    current.major === 1 && target.major === 2 ? { ...target, minor: 0 } : { ...current, minor: current.minor + 1 };
  if (target.major !== next.major || target.minor <= next.minor) return undefined;
  return `containerd does not test the upgrade from ${from} to ${to}; to pass through ${next.major}.${next.minor}, set versions.containerd to that release and upgrade first`;
}
