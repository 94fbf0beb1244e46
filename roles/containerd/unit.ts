import { defaultContainerdRoot } from '../../kube/containerd/directories.ts';
import { proxyEnvironment } from '../../kube/containerd/proxy.ts';
import { type AnyResource, type Probe, type RoleContext, sh, unit, unitAbsent } from '../../lib/index.ts';
import { named } from '../../lib/internal.ts';
import { containerdRoot } from './config.ts';
import type { ContainerdVars } from './vars.ts';

// containerd's systemd unit. The directives are described in systemd.exec(5).

export const unitName = 'containerd.service';

/** The limits that the unit has besides `openFiles`, unless the vars set them. */
export const defaultLimits: Readonly<Record<string, string>> = { NPROC: 'infinity', CORE: 'infinity' };

/** Returns the cgroup of a slice. Each dash starts a level: `a-b.slice` is `/a.slice/a-b.slice`. */
export function sliceCgroup(slice: string): string {
  const words = slice.replace(/\.slice$/, '').split('-');
  return words.map((_, i) => `/${words.slice(0, i + 1).join('-')}.slice`).join('');
}

const formatVariable = ([name, value]: readonly [string, string]): string =>
  `Environment="${name}=${value.replaceAll(/["\\]/g, '\\$&').replaceAll('%', '%%')}"`;

/** Returns the directory that must be mounted before containerd starts, unless it is the default one. */
export function findRootMount(vars: ContainerdVars): string | undefined {
  const root = containerdRoot(vars);
  return root === defaultContainerdRoot ? undefined : root;
}

const orderDropIn = 'konverge-order';
const order = '# Kept by konverge; changes made here are undone.\n[Unit]\nAfter=dbus.service\nBefore=kubelet.service\n';

/** Orders containerd, also when it restarts with the kubelet or the host shuts down. systemd needs no restart for that. */
export const startOrder = ({ startsBeforeKubelet }: ContainerdVars): AnyResource =>
  startsBeforeKubelet === undefined
    ? unit(unitName, { dropIn: orderDropIn, content: order })
    : unitAbsent(unitName, { dropIn: orderDropIn });

const unitFile = `/etc/systemd/system/${unitName}`;

/** Reads whether konverge has written the order into the unit itself. */
export const orderedUnitProbe: Probe<boolean> = {
  script: named(
    'containerd-order',
    sh`if grep -qs '^# Kept by konverge' ${unitFile} && grep -qx Before=kubelet.service ${unitFile}; then echo ordered; fi`,
  ),
  parse: (out) => out.includes('ordered'),
};

/** Returns the text of containerd.service. */
export function renderUnit({ template }: Pick<RoleContext, 'template'>, vars: ContainerdVars): string {
  const { openFiles, limits, slice, environment = {} } = vars;
  return template('containerd.service.ejs', {
    mount: findRootMount(vars),
    trustedCAsChecksum: vars.trustedCAsChecksum,
    environmentLines: [...proxyEnvironment(vars.proxy).unitLines, ...Object.entries(environment).map(formatVariable)],
    limits: Object.entries({ NOFILE: openFiles, ...defaultLimits, ...limits }),
    slice,
    startsBeforeKubelet: vars.startsBeforeKubelet === true,
    cgroups: slice === undefined ? [] : [...new Set([slice, 'system.slice'])].map(sliceCgroup),
  });
}
