// Decides what the kubelet's files must contain.

import { isOmittedDefault } from '../api/component-config.ts';
import {
  type Difference,
  invalidSyntax,
  type Plan,
  type PlanInput,
  parseConfig,
  planConfig,
} from '../kubeadm/config-plan.ts';
import { criSocket } from '../paths.ts';
import { parseFlagsFile, withFlags } from './files.ts';
import { systemdResolvConf } from './resolver.ts';

type Fields = Readonly<Record<string, unknown>>;

/** kubeadm has moved the socket from a flag to a field. containerd's is also the kubelet's default. */
const isDefaultSocket = (value: unknown): boolean =>
  value === undefined || value === '' || value === criSocket || value === criSocket.replace('/run/', '/var/run/');

/** Whether a field differs from kubeadm's without an effect. systemd-resolved keeps its file while it is stopped. */
export function isHarmlessField({ name, current, desired }: Difference): boolean {
  if (name === 'containerRuntimeEndpoint') return isDefaultSocket(current);
  if (desired !== undefined) return false;
  if (name === 'resolvConf') return current === systemdResolvConf || current === '/etc/resolv.conf';
  return isOmittedDefault(name, current);
}

/** Plans config.yaml. A node that has inherited the resolvConf of another one cannot start pods, and is always repaired. */
export function planKubeletConfig(input: PlanInput, fields: Fields, hasSystemdResolvConf: boolean): Plan {
  const isInherited =
    !hasSystemdResolvConf &&
    input.current.includes(systemdResolvConf) &&
    parseConfig(input.current)?.['resolvConf'] === systemdResolvConf;
  const leftovers = isInherited ? [...input.leftovers, 'resolvConf'] : input.leftovers;
  return planConfig({ ...input, leftovers }, fields, isHarmlessField);
}

/** These flags depend on the kubeadm that joined the node, or are used only to register it. */
function isHarmlessFlag(name: string, value: string | undefined, nodeName: string): boolean {
  if (name === 'container-runtime-endpoint') return isDefaultSocket(value);
  if (name === 'hostname-override') return value === nodeName;
  return name === 'pod-infra-container-image' || name === 'register-with-taints';
}

/** `planConfig` for kubeadm-flags.env. */
export function planKubeletFlags(
  { current, defaults, leftovers, repairDrift = false }: PlanInput,
  flags: Readonly<Record<string, string>>,
  nodeName: string,
): Plan {
  const merged = withFlags(current, flags);
  if (defaults === undefined) return { text: parseFlagsFile(current) === undefined ? current : merged, drift: [] };
  const desiredText = withFlags(defaults, flags);
  const parsed = parseFlagsFile(current) && parseFlagsFile(merged);
  if (parsed === undefined)
    return { text: repairDrift ? desiredText : current, drift: current === '' ? 'missing' : invalidSyntax };

  const desired = parseFlagsFile(desiredText)?.values ?? new Map<string, string>();
  const { values, hasOtherLines } = parsed;
  const differing = [...new Set([...values.keys(), ...desired.keys()])].filter(
    (name) => values.get(name) !== desired.get(name),
  );
  const undone = differing.filter((name) => leftovers.includes(name));
  const edited = differing.filter(
    (name) => !undone.includes(name) && !isHarmlessFlag(name, values.get(name), nodeName),
  );
  const drift = [...edited.map((name) => `--${name}`), ...(hasOtherLines ? ['further lines'] : [])];
  const corrected = repairDrift ? [...undone, ...edited] : undone;
  const text = withFlags(merged, {
    ...flags,
    ...Object.fromEntries(corrected.map((name) => [name, desired.get(name)])),
  });
  return { text: repairDrift && hasOtherLines ? desiredText : text, drift };
}
