import type { Problem } from '../../../../lib/index.ts';
import { getAtPath } from '../../../../lib/internal.ts';
import { nodeLabels, taints } from '../../../core/labels.ts';
import { at, error, hasError, note } from '../../../core/problems.ts';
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
  toList,
  toText,
} from '../../../core/rules.ts';
import type { ClusterVars } from '../../../vars.ts';
import { hasKubeletConfig } from '../kubelet.ts';
import { checkFields, kubeletFields } from './fields.ts';
import { checkFlags, checkGatesField, checkGatesFlag, flagsOf } from './flags.ts';
import { kubeletConflictChecks } from './kubelet-conflicts.ts';
import { fieldOfFlag, getKubeletSettings } from './kubelet-settings.ts';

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
  const settings = getKubeletSettings(vars);
  const values = Object.entries(kubeletValueRules).flatMap(([field, rule]) => {
    const value = settings.get(field);
    return value === undefined ? [] : at(settings.pathOf(field), rule(value));
  });
  const conflicts = hasError(values) ? [] : kubeletConflictChecks.flatMap((check) => check(settings));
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
