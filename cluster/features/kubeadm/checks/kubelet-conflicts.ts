import { parseDuration } from '../../../../kube/api/component-config.ts';
import type { Problem } from '../../../../lib/index.ts';
import { getAtPath, isAtLeast } from '../../../../lib/internal.ts';
import { at, error, note } from '../../../core/problems.ts';
import { isMap, oneOf, parseBoolean, toList, toText } from '../../../core/rules.ts';
import type { KubeletSettings } from './kubelet-settings.ts';

// The kubelet's rules for settings that depend on each other. It exits at startup if one is broken.

type Check = (settings: KubeletSettings) => readonly Problem[];

/** Whether a value is set, and is neither empty nor false. */
function isSet(value: unknown): boolean {
  if (typeof value === 'object' && value !== null) return Object.keys(value).length > 0;
  return value !== undefined && value !== '' && value !== false;
}

const checkImageCollection: Check = ({ get, pathOf }) => {
  const [highField, lowField] = ['imageGCHighThresholdPercent', 'imageGCLowThresholdPercent'];
  const [high, low] = [Number(get(highField) ?? 85), Number(get(lowField) ?? 80)];
  const maxAge = parseDuration(get('imageMaximumGCAge')) ?? 0;
  const minAge = parseDuration(get('imageMinimumGCAge')) || 120_000;
  return [
    ...at(
      pathOf(get(lowField) === undefined ? highField : lowField),
      low >= high &&
        error(`the low threshold ${low} is not below the high one, ${high}`, `set ${lowField} below ${highField}`),
    ),
    ...at(
      pathOf('imageMaximumGCAge'),
      maxAge > 0 &&
        maxAge <= minAge &&
        error('is not above imageMinimumGCAge, which defaults to 2m', 'use a longer age'),
    ),
    ...at(
      pathOf('maxParallelImagePulls'),
      Number(get('maxParallelImagePulls')) > 1 &&
        get('serializeImagePulls') === true &&
        error('conflicts with serializeImagePulls: true', 'set serializeImagePulls: false'),
    ),
  ];
};

const checkEviction: Check = ({ get, pathOf }) => {
  const soft = get('evictionSoft');
  // These two values disable a signal.
  const signals = Object.entries(isMap(soft) ? soft : {}).filter(([, value]) => value !== '0%' && value !== '100%');
  const [missing] = signals.find(([name]) => getAtPath(get('evictionSoftGracePeriod'), [name]) === undefined) ?? [];
  if (missing === undefined) return [];
  return at(pathOf('evictionSoft'), error(`${missing} has no grace period`, 'add it to evictionSoftGracePeriod'));
};

const checkShutdown: Check = ({ get, pathOf }) => {
  const total = parseDuration(get('shutdownGracePeriod')) ?? 0;
  const critical = parseDuration(get('shutdownGracePeriodCriticalPods')) ?? 0;
  return [
    ...at(
      pathOf('shutdownGracePeriodCriticalPods'),
      critical > total && error('is longer than shutdownGracePeriod, which includes it', 'raise shutdownGracePeriod'),
    ),
    ...at(
      pathOf('shutdownGracePeriodByPodPriority'),
      total > 0 &&
        isSet(get('shutdownGracePeriodByPodPriority')) &&
        error('conflicts with shutdownGracePeriod', 'remove one of the two'),
    ),
  ];
};

const checkManagers: Check = ({ get, pathOf }) => {
  const isStatic = get('cpuManagerPolicy') === 'static';
  const reservesCpu = ['kubeReserved', 'systemReserved'].some((field) =>
    /[1-9]/.test(toText(getAtPath(get(field), ['cpu']) ?? '')),
  );
  return [
    ...at(
      pathOf('cpuManagerPolicy'),
      isStatic &&
        !reservesCpu &&
        !isSet(get('reservedSystemCPUs')) &&
        error(
          'the static policy needs reserved CPUs',
          'set reservedSystemCPUs, or cpu in kubeReserved or systemReserved',
        ),
    ),
    ...at(
      pathOf('cpuManagerPolicyOptions'),
      !isStatic &&
        isSet(get('cpuManagerPolicyOptions')) &&
        error('needs the static policy', 'set cpuManagerPolicy: static'),
    ),
    ...at(
      pathOf('memoryManagerPolicy'),
      get('memoryManagerPolicy') === 'Static' &&
        !isSet(get('reservedMemory')) &&
        error('the Static policy needs reserved memory', 'set reservedMemory'),
    ),
  ];
};

const checkCgroups: Check = ({ get, pathOf }) => {
  const enforced = toList(get('enforceNodeAllocatable') ?? ['pods']).map(toText);
  const path = pathOf('enforceNodeAllocatable');
  return [
    ...['system', 'kube'].flatMap((owner) => {
      const field = `${owner}ReservedCgroup`;
      const isEnforced = enforced.some((name) => name.startsWith(`${owner}-reserved`));
      if (!isSet(get(field))) return at(path, isEnforced && error(`${owner}-reserved needs a cgroup`, `set ${field}`));
      const conflict = error('conflicts with reservedSystemCPUs', 'remove one of the two');
      return at(pathOf(field), isSet(get('reservedSystemCPUs')) && conflict);
    }),
    ...at(path, enforced.includes('none') && enforced.length > 1 && error('none must be the only item', 'remove none')),
    ...at(
      pathOf('cgroupsPerQOS'),
      get('cgroupsPerQOS') === false &&
        enforced.length > 0 &&
        error('enforceNodeAllocatable needs these cgroups', 'remove it, or set enforceNodeAllocatable: []'),
    ),
  ];
};

const dependencies = [
  ['systemCgroups', 'cgroupRoot'],
  ['tlsCertFile', 'tlsPrivateKeyFile'],
  ['tlsPrivateKeyFile', 'tlsCertFile'],
] as const;

const checkDependencies: Check = ({ get, pathOf }) =>
  dependencies.flatMap(([field, other]) =>
    at(pathOf(field), isSet(get(field)) && !isSet(get(other)) && error(`needs ${other}`, `set ${other} too`)),
  );

/** Fields that need a feature gate, with the version from which the gate is on by default or may be. */
const gatedFields = [
  ['memorySwap.swapBehavior', 'NodeSwap', '1.30'],
  ['imageMaximumGCAge', 'ImageMaximumGCAge', '1.30'],
  ['cpuCFSQuotaPeriod', 'CustomCPUCFSQuotaPeriod', '1.35'],
  ['enableSystemLogQuery', 'NodeLogQuery', '1.35'],
  ['crashLoopBackOff.maxContainerRestartPeriod', 'KubeletCrashLoopBackOffMax', '1.35'],
  ['imagePullCredentialsVerificationPolicy', 'KubeletEnsureSecretPulledImages', '1.35'],
  ['serverTLSBootstrap', 'RotateKubeletServerCertificate', '1.12'],
] as const;

const checkGatedFields: Check = ({ get, pathOf, gates, version }) =>
  gatedFields.flatMap(([field, gate, since]) => {
    const ms = parseDuration(get(field));
    const isDefault = !isSet(get(field)) || ms === 0 || (field === 'cpuCFSQuotaPeriod' && ms === 100);
    const byGroup =
      parseBoolean(gates['AllAlpha'] ?? false) === true || parseBoolean(gates['AllBeta'] ?? false) === true;
    if (isDefault || (parseBoolean(gates[gate] ?? '') ?? (byGroup || isAtLeast(version, since)))) return [];
    return at(pathOf(field), error(`needs the feature gate ${gate}`, `set kubeadm.kubelet.featureGates.${gate}: true`));
  });

const checkSwap: Check = ({ get, pathOf, version }) => {
  const field = 'memorySwap.swapBehavior';
  const behavior = get(field) ?? '';
  const valid = oneOf(isAtLeast(version, '1.30') ? 'NoSwap LimitedSwap' : 'LimitedSwap UnlimitedSwap');
  const isUnused = behavior !== '' && behavior !== 'NoSwap' && get('failSwapOn') !== false;
  const unused = note(
    'has no effect, because konverge disables swap',
    'set kubeadm.kubelet.failSwapOn: false to keep swap',
  );
  return at(pathOf(field), valid(behavior) ?? (isUnused && unused));
};

export const kubeletConflictChecks: readonly Check[] = [
  checkImageCollection,
  checkEviction,
  checkShutdown,
  checkManagers,
  checkCgroups,
  checkDependencies,
  checkGatedFields,
  checkSwap,
];
