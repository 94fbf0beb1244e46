// Plans of releases up to 0.11.0 have only a fingerprint of the vars with their defaults. A test checks the plans of the
// real releases: if it fails after you add or change a default, undo that here.

import { getAtPath, isPlainMap, isSameData } from '../core/objects.ts';

type Vars = Readonly<Record<string, unknown>>;

const undoVersion =
  (name: string, current: string, former: string) =>
  (vars: Vars): Vars | undefined => {
    const { versions } = vars;
    return isPlainMap(versions) && versions[name] === current
      ? { ...vars, versions: { ...versions, [name]: former } }
      : undefined;
  };

/** Each returns the vars as they were before a default changed, or undefined if they do not have that default. */
const undoSteps: readonly ((vars: Vars) => Vars | undefined)[] = [
  (vars) => {
    const { buildkit, backup } = vars;
    if (!isPlainMap(buildkit) || !isPlainMap(backup)) return undefined;
    const sections = { buildkit: { enabled: false, ...buildkit }, backup: { recipients: [], ...backup } };
    return { firewall: 'off', selinux: 'permissive', ...vars, ...sections };
  },
  (vars) => {
    const section = vars['backup'];
    if (!isPlainMap(section)) return undefined;
    const { schedule, ...backup } = section;
    return schedule === '01:30' ? { ...vars, backup } : undefined;
  },
  (vars) =>
    isSameData(vars['kernelModules'], ['overlay', 'br_netfilter', 'nf_conntrack'])
      ? { ...vars, kernelModules: [] }
      : undefined,
  (vars) => {
    const section = vars['verify'];
    if (!isPlainMap(section)) return undefined;
    const { standaloneSeconds, ...verify } = section;
    const isDefault = standaloneSeconds === 20 || standaloneSeconds === getAtPath(verify, ['seconds']);
    return isDefault ? { ...vars, verify } : undefined;
  },
  // These vars no longer exist, but their defaults are in the fingerprint.
  (vars) => {
    const { calico, drain } = vars;
    return isPlainMap(calico) && isPlainMap(drain)
      ? { ...vars, calico: { ...calico, enabled: true }, drain: { ...drain, evenAlone: false } }
      : undefined;
  },
  (vars) => {
    const { calico, drain } = vars;
    if (!isPlainMap(calico) || !isPlainMap(drain)) return undefined;
    const { workloadSeconds, ...others } = drain;
    return {
      ...vars,
      calico: { variant: 'typha', encapsulation: 'ipip', ...calico },
      drain: workloadSeconds === 900 ? others : drain,
    };
  },
  (vars) => (vars['timezone'] === 'unchanged' ? { ...vars, timezone: 'UTC' } : undefined),
  (vars) => {
    const section = vars['chrony'];
    if (!isPlainMap(section)) return undefined;
    const { keepSources, ...chrony } = section;
    return keepSources === true ? { ...vars, chrony: { ...chrony, pools: ['pool.ntp.org'] } } : undefined;
  },
  undoVersion('containerd', '1.7.36', '1.7.34'),
  undoVersion('containerd', '2.0.15', '2.0.11'),
  undoVersion('containerd', '2.3.9', '2.2.7'),
  undoVersion('containerd', '2.3.9', '2.3.4'),
  undoVersion('runc', '1.4.5', '1.3.6'),
  undoVersion('runc', '1.4.5', '1.4.3'),
  undoVersion('nerdctl', '2.3.5', '2.2.2'),
  undoVersion('buildkit', '0.35.2', '0.31.2'),
  undoVersion('calico', '3.32.4', '3.32.1'),
  undoVersion('calico', '3.33.1', '3.32.1'),
  undoVersion('etcd', '3.5.37', '3.5.33'),
  undoVersion('etcd', '3.6.18', '3.6.14'),
];

/** Returns what earlier releases may have made of the same input. A project can have redefined any of these vars. */
export function listFormerVars(vars: unknown): readonly Vars[] {
  const variants: Vars[] = isPlainMap(vars) ? [vars] : [];
  for (const undo of undoSteps) variants.push(...variants.map(undo).filter((variant) => variant !== undefined));
  return variants.slice(1);
}
