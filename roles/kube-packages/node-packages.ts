import { type KonvergeError, lines, pkg, type Resource, refused, sh } from '../../lib/index.ts';
import { findMismatchedVersion } from '../../lib/internal.ts';
import type { KubePackagesVars } from './vars.ts';

const names = ['kubeadm', 'kubelet', 'kubectl'];
const packages = (version: string, allowDowngrade: boolean) => pkg(names, { version, hold: true, allowDowngrade });
const mark = '# in a cluster\n';

export interface NodePackagesState {
  readonly packages: Parameters<ReturnType<typeof packages>['diff']>[0];
  /** the kubelet has credentials of a cluster */
  readonly joined: boolean;
}

/**
 * kubeadm, kubelet and kubectl of exactly this version, held: otherwise the next upgrade of the host would upgrade the
 * cluster behind its back. For the same reason a node of a cluster keeps its version unless `upgrade` is set.
 */
export function nodePackages({ version, upgrade }: KubePackagesVars): Resource<NodePackagesState> {
  const inner = packages(version, upgrade);
  return {
    ...inner,
    probe: {
      script: lines(
        inner.probe.script,
        sh`printf '\n%s' ${mark}; if [ -e /etc/kubernetes/kubelet.conf ]; then echo yes; fi`,
      ),
      parse(out) {
        const end = out.lastIndexOf(mark);
        const joined = out.toString('utf8', end + mark.length).trim() === 'yes';
        return { packages: inner.probe.parse(out.subarray(0, end)), joined };
      },
    },
    diff: (state, seen) => inner.diff(state.packages, seen),
    refuse: (state) =>
      (state.joined && !upgrade ? behindItsBack(state, version) : undefined) ?? inner.refuse?.(state.packages),
    apply: (host, state, seen) => inner.apply(host, state.packages, seen),
  };
}

function behindItsBack({ packages: found }: NodePackagesState, version: string): KonvergeError | undefined {
  const [moved] = names.flatMap((name) => {
    const has = findMismatchedVersion(name, version, found);
    return has === undefined ? [] : [`${name} ${has}`];
  });
  if (moved === undefined) return undefined;
  return refused(`this node of a cluster has ${moved}, the vars say ${version}`, {
    fix: 'this is an upgrade: type npx konverge upgrade with the same flags; or set versions.kubernetes back to what runs',
  });
}
