import { parseDuration } from '../../../../kube/api/component-config.ts';
import type { Problem } from '../../../../lib/index.ts';
import { getAtPath, isAtLeast } from '../../../../lib/internal.ts';
import { fieldOfFlag, getKubeletSettings, type KubeletSettings } from '../../../core/kubelet-settings.ts';
import { nodeLabels, taints } from '../../../core/labels.ts';
import { at, error, fault, hasError, note } from '../../../core/problems.ts';
import {
  asNote,
  between,
  cloudProvider,
  duration,
  durationBetween,
  each,
  ipAddress,
  listOf,
  logFormat,
  mapOf,
  matching,
  oneOf,
  quantity,
  type Rule,
  type Rules,
  tlsCiphers,
  tlsVersion,
} from '../../../core/rules.ts';
import { isMap, readGate, toList, toText } from '../../../core/values.ts';
import type { ClusterVars } from '../../../vars.ts';
import { effectiveKubeadm } from '../../security/components.ts';
import { hasKubeletConfig } from '../kubelet.ts';
import { checkFields, kubeletFields } from './fields.ts';
import { checkFlags, checkGatesField, checkGatesFlag, flagsOf } from './flags.ts';

// The kubelet's rules for single values: pkg/kubelet/apis/config/validation and pkg/kubelet/eviction/helpers.go.

const signal = oneOf(
  `memory.available allocatableMemory.available nodefs.available nodefs.inodesFree imagefs.available imagefs.inodesFree
  containerfs.available containerfs.inodesFree pid.available`,
  'an eviction signal',
);

const amount: Rule = (value) => {
  const percent = /^(\d+(?:\.\d*)?|\.\d+)%$/.exec(toText(value))?.[1];
  return percent === undefined ? quantity(value) : between(0, 100)(percent);
};

const threshold: Rule = (value) =>
  /^[0.]+[a-z]*$/i.test(toText(value))
    ? error(`the threshold '${toText(value)}' is not positive`, "write '0%' to disable a signal")
    : amount(value);

/** The static pods of a control-plane node, kube-proxy, DNS and the network plugin count towards maxPods. */
const systemPods = 10;

const maxPods: Rule = (value) =>
  between(0)(value) ??
  (Number(value) < systemPods
    ? note(`the pods of kube-system can take up to ${systemPods} places; 0 selects the default`, 'use a higher limit')
    : undefined);

const absolute = matching(/^(?:\/|$)/, 'an absolute path', 'start it with /');

/** The rules by field. They apply to the corresponding flags too. */
const kubeletValueRules: Rules = {
  ...each('eventBurst eventRecordQPS kubeAPIBurst kubeAPIQPS maxOpenFiles podsPerCore', between(0)),
  ...each('registryBurst registryPullQPS nodeLeaseDurationSeconds', between(0)),
  ...each('imageGCHighThresholdPercent imageGCLowThresholdPercent', between(0, 100)),
  ...each('iptablesDropBit iptablesMasqueradeBit', between(0, 31)),
  ...each('maxParallelImagePulls containerLogMaxWorkers', between(1)),
  maxPods,
  containerLogMaxFiles: between(2),
  nodeStatusMaxImages: between(-1),
  oomScoreAdj: between(-1000, 1000),
  readOnlyPort: between(0, 65_535),
  memoryThrottlingFactor: between(0, 1),
  ...each('shutdownGracePeriod shutdownGracePeriodCriticalPods', durationBetween('1s')),
  ...each('imageMinimumGCAge imageMaximumGCAge', durationBetween('0s')),
  containerLogMonitorInterval: durationBetween('3s'),
  cpuCFSQuotaPeriod: durationBetween('1ms', '1s'),
  'crashLoopBackOff.maxContainerRestartPeriod': durationBetween('1s', '5m'),
  containerLogMaxSize: quantity,
  ...each('kubeReserved systemReserved', mapOf(oneOf('cpu memory ephemeral-storage pid', 'a resource'), quantity)),
  ...each('evictionHard evictionSoft', mapOf(signal, threshold)),
  evictionMinimumReclaim: mapOf(signal, amount),
  evictionSoftGracePeriod: mapOf(signal, duration),
  cpuManagerPolicy: oneOf('none static'),
  memoryManagerPolicy: oneOf('None Static'),
  topologyManagerPolicy: oneOf('none best-effort restricted single-numa-node'),
  topologyManagerScope: oneOf('container pod'),
  hairpinMode: oneOf('promiscuous-bridge hairpin-veth none'),
  configMapAndSecretChangeDetectionStrategy: oneOf('Get Cache Watch'),
  'logging.format': logFormat,
  enforceNodeAllocatable: listOf(
    oneOf('pods none system-reserved kube-reserved system-reserved-compressible kube-reserved-compressible'),
  ),
  reservedSystemCPUs: listOf(matching(/^\d+(?:-\d+)?$/, 'a CPU or a range of CPUs', "write a list such as '0,2-3'")),
  allowedUnsafeSysctls: listOf(
    matching(
      /^(?:kernel[./](?:shm|msg|sem|domainname)|(?:fs[./]mqueue|net|user)[./])/,
      'a sysctl that pods can set',
      'list only kernel.shm*, kernel.msg*, kernel.sem, fs.mqueue.* and net.*; set others with the var sysctl',
    ),
  ),
  clusterDNS: (value) =>
    toList(value).length === 0 ? note('pods cannot resolve Services', 'remove it') : asNote(listOf(ipAddress))(value),
  registerWithTaints: taints,
  tlsMinVersion: tlsVersion,
  tlsCipherSuites: tlsCiphers,
  podLogsDir: absolute,
  ...each('resolvConf volumePluginDir tlsCertFile tlsPrivateKeyFile', asNote(absolute)),
  runOnce: (value) => (value === true ? error('the kubelet would exit instead of joining', 'remove it') : undefined),
  podCIDR: () => note('has no effect on a kubelet that is part of a cluster', 'set cluster.podSubnet instead'),
};

const fieldsPath = ['kubeadm', 'kubelet'];
const flagsPath = ['kubeadm', 'kubeletExtraArgs'];

/** The rules of flags that have no field. */
const flagRules = (version: string): Rules => ({ 'node-labels': nodeLabels, 'cloud-provider': cloudProvider(version) });

/** Checks the kubelet's fields and flags. Values are compared with each other only once each has the right type. */
export function checkKubelet(vars: ClusterVars): readonly Problem[] {
  if (!hasKubeletConfig({ vars })) return [];
  const basic = checkNamesAndTypes(vars);
  if (hasError(basic)) return basic;
  const settings = getKubeletSettings(vars.kubeadm);
  const values = Object.entries(kubeletValueRules).flatMap(([field, rule]) => {
    const value = settings.get(field);
    return value === undefined ? [] : at(settings.pathOf(field), rule(value));
  });
  // The operator's settings must also fit those that add-ons, `security` and `componentFiles` add.
  const effective = getKubeletSettings(effectiveKubeadm(vars));
  const conflicts = hasError(values)
    ? []
    : kubeletConflictChecks.flatMap((check) => check(effective, vars.versions.kubernetes));
  return [...basic, ...values, ...conflicts, ...findOverriddenFields(vars)];
}

function checkNamesAndTypes({ kubeadm, versions: { kubernetes: version } }: ClusterVars): readonly Problem[] {
  const { kubelet: fields, kubeletExtraArgs: flags } = kubeadm;
  const unquotable = error(
    'contains whitespace, a quote or a backslash, which do not survive kubeadm-flags.env',
    'remove these characters, or use the field in kubeadm.kubelet',
  );
  const split = Object.entries(flags).flatMap(([flag, text]) =>
    at([...flagsPath, flag], /[\s"'\\]/.test(text) && unquotable),
  );
  return [
    ...checkFields(kubeletFields, { path: fieldsPath, fields, version }),
    ...checkGatesField(fieldsPath, fields, version),
    ...(split.length > 0
      ? split
      : checkFlags(flagsOf('kubelet'), { path: flagsPath, flags, version }, flagRules(version))),
    ...checkGatesFlag({ path: flagsPath, flags, version }),
  ];
}

function findOverriddenFields({ kubeadm: { kubelet, kubeletExtraArgs } }: ClusterVars): readonly Problem[] {
  return Object.keys(kubeletExtraArgs).flatMap((flag) => {
    const field = fieldOfFlag(flag)?.split('.');
    if (field === undefined || getAtPath(kubelet, field) === undefined) return [];
    const message = `has no effect, because kubeadm.kubeletExtraArgs.${flag} overrides it`;
    return at([...fieldsPath, ...field], note(message, 'remove one of the two'));
  });
}

// The kubelet's rules for settings that depend on each other. It exits at startup if one is broken.

type Check = (settings: KubeletSettings, version: string) => readonly Problem[];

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

/** The signals for which the kubelet has a hard threshold by default. */
const defaultSignals = [
  'memory.available',
  'nodefs.available',
  'nodefs.inodesFree',
  'imagefs.available',
  'imagefs.inodesFree',
];

/** The kubelet merges its defaults when it reads its file, so a flag replaces them in any case. */
const checkDefaultThresholds: Check = ({ get, pathOf }, version) => {
  const [hard, path] = [get('evictionHard'), pathOf('evictionHard')];
  const isFlag = path.includes('kubeletExtraArgs');
  if (!isMap(hard) || (!isFlag && get('mergeDefaultEvictionSettings') === true)) return [];
  const lost = defaultSignals.filter((name) => getAtPath(hard, [name]) === undefined);
  if (lost.length === 0) return [];

  const canMerge = !isFlag && isAtLeast(version, '1.33');
  const merge = canMerge ? 'set kubeadm.kubelet.mergeDefaultEvictionSettings: true, or ' : '';
  const message = `turns off the kubelet's default thresholds for ${lost.join(', ')}`;
  return at(path, fault('eviction-defaults', message, `${merge}list them, with 0% for one that is meant to be off`));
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

/** Fields that need a feature gate, with the version from which the gate is on by default or may be, and its stage if that is certain. */
const gatedFields = [
  ['memorySwap.swapBehavior', 'NodeSwap', '1.30'],
  ['imageMaximumGCAge', 'ImageMaximumGCAge', '1.30'],
  ['cpuCFSQuotaPeriod', 'CustomCPUCFSQuotaPeriod', '1.35'],
  ['enableSystemLogQuery', 'NodeLogQuery', '1.35'],
  ['crashLoopBackOff.maxContainerRestartPeriod', 'KubeletCrashLoopBackOffMax', '1.35'],
  ['imagePullCredentialsVerificationPolicy', 'KubeletEnsureSecretPulledImages', '1.35'],
  ['serverTLSBootstrap', 'RotateKubeletServerCertificate', '1.12', 'Beta'],
] as const;

const checkGatedFields: Check = ({ get, pathOf, gates }, version) =>
  gatedFields.flatMap(([field, gate, since, stage]) => {
    const ms = parseDuration(get(field));
    const isDefault = !isSet(get(field)) || ms === 0 || (field === 'cpuCFSQuotaPeriod' && ms === 100);
    const byGroup = ['AllAlpha', 'AllBeta'].some((group) => readGate(gates, group) === true);
    if (isDefault || (readGate(gates, gate, stage) ?? (byGroup || isAtLeast(version, since)))) return [];
    return at(pathOf(field), error(`needs the feature gate ${gate}`, `set kubeadm.kubelet.featureGates.${gate}: true`));
  });

const checkSwap: Check = ({ get, pathOf }, version) => {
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

const kubeletConflictChecks: readonly Check[] = [
  checkImageCollection,
  checkEviction,
  checkDefaultThresholds,
  checkShutdown,
  checkManagers,
  checkCgroups,
  checkDependencies,
  checkGatedFields,
  checkSwap,
];
