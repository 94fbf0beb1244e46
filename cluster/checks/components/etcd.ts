import { parseDuration } from '../../../kube/api/component-config.ts';
import { kubeadmEtcdMinor, parseEtcdTag } from '../../../kube/etcd/versions.ts';
import type { Problem } from '../../../lib/index.ts';
import type { ClusterVars } from '../../schema/index.ts';
import { at, error, hasError, note } from '../findings.ts';
import { asNote, between, each, oneOf, type Rules, satisfying, tlsCiphers } from '../rules.ts';
import { etcdFlags } from './etcd-flag-names.ts';
import { checkFlags, type FlagSet } from './flags.ts';
import { builtInVolume, checkFileFlags } from './volumes.ts';

// etcd's rules: Config.Validate in embed/config.go.
const rules: Rules = {
  'auto-compaction-mode': oneOf('periodic revision'),
  'auto-compaction-retention': satisfying(
    (text) => /^\d*$/.test(text) || parseDuration(text) !== undefined,
    'a number or a duration',
    'write hours or revisions as a number, or a duration such as 30m',
  ),
  'log-level': oneOf('debug info warn error dpanic panic fatal'),
  metrics: asNote(oneOf('basic extensive')),
  'cipher-suites': tlsCiphers,
  ...each('tls-min-version tls-max-version', oneOf('TLS1.2 TLS1.3', 'a TLS version of etcd')),
  'heartbeat-interval': between(1),
  'election-timeout': between(1, 50_000),
  'quota-backend-bytes': (value) =>
    Number(value) > 0 && Number(value) < 2 ** 26
      ? note('the cluster becomes read-only once its data exceeds this many bytes', 'write bytes: 8589934592 for 8 GiB')
      : undefined,
};

export const getStackedVersion = ({ kubeadm, versions }: ClusterVars): string =>
  parseEtcdTag(kubeadm.etcdImage.imageTag) ?? kubeadmEtcdMinor(versions.kubernetes);

/** Checks the extra flags of an etcd member. */
export function checkEtcdFlags(vars: ClusterVars): readonly Problem[] {
  const isExternal = vars.cluster.etcd === 'external';
  const set = isExternal
    ? { path: ['etcd', 'extraArgs'], flags: vars.etcd.extraArgs, version: vars.versions.etcd }
    : { path: ['kubeadm', 'etcdExtraArgs'], flags: vars.kubeadm.etcdExtraArgs, version: getStackedVersion(vars) };
  const basic = checkFlags(etcdFlags, set, rules);
  if (hasError(basic)) return basic;
  if (isExternal) return [...basic, ...checkTls(set)];
  const builtIn = [
    builtInVolume('etcd-data', vars.etcd.dataDir, false),
    builtInVolume('etcd-certs', '/etc/kubernetes/pki/etcd', false),
  ];
  const files = checkFileFlags(set, { path: [], extra: [], builtIn, optional: [] });
  return [...basic, ...checkTls(set), ...checkElection(set), ...files];
}

const checkTls = ({ path, flags }: FlagSet): readonly Problem[] =>
  at(
    [...path, 'cipher-suites'],
    flags['tls-min-version'] === 'TLS1.3' &&
      (flags['cipher-suites'] ?? '') !== '' &&
      error('cannot be set when only TLS 1.3 is enabled', 'remove it'),
  );

function checkElection({ path, flags }: FlagSet): readonly Problem[] {
  const { 'heartbeat-interval': heartbeat = '100', 'election-timeout': election = '1000' } = flags;
  const flag = flags['heartbeat-interval'] === undefined ? 'election-timeout' : 'heartbeat-interval';
  const message = `an election timeout of ${election} ms is less than five heartbeats of ${heartbeat} ms`;
  const fix = 'set election-timeout to ten times heartbeat-interval';
  return at([...path, flag], Number(election) < 5 * Number(heartbeat) && error(message, fix));
}
