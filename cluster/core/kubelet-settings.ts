import { nameTable, type ValueType } from '../../kube/kubeadm/name-table.ts';
import { nameLists } from '../../kube/kubeadm/upstream-names.ts';
import { getAtPath, getOwn } from '../../lib/internal.ts';
import { parseTaint } from './labels.ts';
import type { Path } from './problems.ts';
import {
  type Flags,
  type Gates,
  isMap,
  parseBoolean,
  parseGates,
  parsePairs,
  toList,
  toNumber,
  toText,
} from './values.ts';

export const kubeletFieldNames = nameTable<ValueType>(nameLists.commonFields, nameLists.kubeletFields);

/** The settings of one kubelet by field name, whether they come from a field or from a flag, which overrides it. */
export interface KubeletSettings {
  /** Returns undefined if the field is not set. A nested field is written with dots. */
  readonly get: (field: string) => unknown;
  /** Returns the var that sets the field. */
  readonly pathOf: (field: string) => Path;
  /** The feature gates of the field and the flag, which the kubelet merges. */
  readonly gates: Gates;
}

/** The flags whose name is not the name of their field in kebab-case. */
const irregularFlags: Readonly<Record<string, string>> = {
  'anonymous-auth': 'authentication.anonymous.enabled',
  'authentication-token-webhook': 'authentication.webhook.enabled',
  'authorization-mode': 'authorization.mode',
  'client-ca-file': 'authentication.x509.clientCAFile',
  'event-qps': 'eventRecordQPS',
  'image-gc-high-threshold': 'imageGCHighThresholdPercent',
  'image-gc-low-threshold': 'imageGCLowThresholdPercent',
  'logging-format': 'logging.format',
  'minimum-image-ttl-duration': 'imageMinimumGCAge',
  'pod-manifest-path': 'staticPodPath',
  'pod-max-pids': 'podPidsLimit',
  'registry-qps': 'registryPullQPS',
  'reserved-cpus': 'reservedSystemCPUs',
  'rotate-server-certificates': 'serverTLSBootstrap',
};

const fieldsByLowerCase = new Map<string, string>();

/** Returns the field that a kubelet flag overrides, if there is one. */
export function fieldOfFlag(flag: string): string | undefined {
  if (flag === 'feature-gates') return undefined;
  if (fieldsByLowerCase.size === 0) {
    for (const field of kubeletFieldNames().keys()) fieldsByLowerCase.set(field.toLowerCase(), field);
  }
  return getOwn(irregularFlags, flag) ?? fieldsByLowerCase.get(flag.replaceAll('-', ''));
}

function toFieldValue(field: string, text: string): unknown {
  if (field === 'registerWithTaints') return toList(text).map(toText).map(parseTaint);
  switch (kubeletFieldNames().get(field)?.type ?? 'other') {
    case 'boolean':
      return parseBoolean(text);
    case 'integer':
      return toNumber(text);
    case 'list':
      return toList(text);
    case 'pairs':
      return parsePairs(text, field === 'evictionHard' || field === 'evictionSoft' ? '<' : '=');
    default:
      return text;
  }
}

/** The part of the var `kubeadm` that configures the kubelet. */
export interface KubeletVars {
  readonly kubelet: Readonly<Record<string, unknown>>;
  readonly kubeletExtraArgs: Flags;
}

export function getKubeletSettings({ kubelet, kubeletExtraArgs }: KubeletVars): KubeletSettings {
  const flags = new Map(Object.entries(kubeletExtraArgs).map((entry) => [fieldOfFlag(entry[0]), entry]));
  const { featureGates } = kubelet;
  return {
    get(field) {
      const [, text] = flags.get(field) ?? [];
      return text === undefined ? (getAtPath(kubelet, field.split('.')) ?? undefined) : toFieldValue(field, text);
    },
    pathOf(field) {
      const [flag] = flags.get(field) ?? [];
      return flag === undefined ? ['kubeadm', 'kubelet', ...field.split('.')] : ['kubeadm', 'kubeletExtraArgs', flag];
    },
    gates: { ...(isMap(featureGates) ? featureGates : {}), ...parseGates(kubeletExtraArgs['feature-gates']) },
  };
}
