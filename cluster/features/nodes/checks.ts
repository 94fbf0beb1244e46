import type { Problem } from '../../../lib/index.ts';
import { withoutLeavingHosts } from '../../../lib/internal.ts';
import { controlPlaneTaint } from '../../../roles/node-metadata/vars.ts';
import { type ClusterCheck, checkEach } from '../../core/feature.ts';
import { labelKey, labelValue } from '../../core/labels.ts';
import { at, error, note } from '../../core/problems.ts';
import { firstProblem, satisfying } from '../../core/rules.ts';
import { type ClusterHost, isNode, isWorker, listControlPlanes } from '../../core/topology.ts';
import type { ClusterVars } from '../../vars.ts';
import { canRunDns, chooseControlPlaneTaint, listTaints, splitTaints, withoutNulls } from './index.ts';
import { hasExplicitTaint } from './schema.ts';

/** Validates the var `node` as the API server would, and refuses the keys that belong to Kubernetes or konverge. */
export const checkNodeMetadata: ClusterCheck = (all) => {
  const nodes = withoutLeavingHosts(all).filter(isNode);
  const configured = nodes.filter(({ vars }) => vars.node !== undefined);
  return [
    ...checkEach(configured, (vars) => [...checkLabels(vars), ...checkAnnotations(vars), ...checkTaints(vars)]),
    ...checkEach(configured.filter(isWorker), checkWorker),
    ...checkNulls(configured),
    ...at(['node', 'taints'], configured.length > 0 && !nodes.some(({ vars }) => canRunDns(vars)) && noDns),
    ...checkTaintedWorkers(listControlPlanes(all)),
  ];
};

const noDns = note(
  'every node has a taint that CoreDNS does not tolerate, so its new pods will stay Pending',
  'leave one node without it, or use the effect PreferNoSchedule',
);

const reserved = (owner: string, fix = 'remove it'): Problem => error(`is set by ${owner}`, fix);

function checkReservedLabel(key: string): Problem | undefined {
  if (/^(?:kubernetes\.io\/(?:hostname|os|arch)|beta\.kubernetes\.io\/(?:os|arch))$/.test(key))
    return reserved('the kubelet');
  return key === controlPlaneTaint.key ? reserved('kubeadm') : undefined;
}

const checkLabels = ({ node }: ClusterVars): readonly Problem[] =>
  Object.entries(withoutNulls(node?.labels)).flatMap(([key, value]) =>
    at(['node', 'labels', key], labelKey(key) ?? labelValue(value) ?? checkReservedLabel(key)),
  );

/** TotalAnnotationSizeLimitB in k8s.io/apimachinery. */
const maxAnnotationBytes = 256 * 1024;

function checkAnnotations({ node }: ClusterVars): readonly Problem[] {
  const entries = Object.entries(withoutNulls(node?.annotations));
  const bytes = Buffer.byteLength(entries.flat().join(''));
  const tooLarge = error(`have ${bytes} bytes, but a Node may have ${maxAnnotationBytes}`, 'shorten them');
  return [
    ...entries.flatMap(([key]) => at(['node', 'annotations', key], checkAnnotationKey(key))),
    ...at(['node', 'annotations'], bytes > maxAnnotationBytes && tooLarge),
  ];
}

function checkAnnotationKey(key: string): Problem | undefined {
  if (key.startsWith('konverge/')) return reserved('konverge', 'use another prefix');
  if (key.startsWith('kubeadm.alpha.kubernetes.io/')) return reserved('kubeadm');
  // Unlike that of a label, the prefix may have capital letters.
  return labelKey(key.toLowerCase());
}

const taintEffects = ['NoSchedule', 'PreferNoSchedule', 'NoExecute'];
const taintEffect = satisfying(
  (text) => taintEffects.includes(text),
  'the effect of a taint',
  `write EFFECT or VALUE:EFFECT, with one of ${taintEffects.join(', ')}`,
);

/** The node lifecycle controller removes these from a Node that does not have the condition. */
const conditionTaint =
  /^node\.kubernetes\.io\/(?:not-ready|unreachable|unschedulable|network-unavailable|(?:memory|disk|pid)-pressure)$/;

function checkTaintKey(key: string, texts: string | readonly string[] | null): Problem | undefined {
  const taints = splitTaints(key, texts);
  if (taints.length === 0) return undefined;
  if (conditionTaint.test(key)) return reserved('Kubernetes');
  if (key === controlPlaneTaint.key) return reserved('kubeadm', 'set kubeadm.taintControlPlanes instead');
  if (new Set(taints.map(({ effect }) => effect)).size < taints.length)
    return error('has the same effect twice', 'keep one value for each effect');
  return labelKey(key) ?? firstProblem(taints, ({ value = '', effect }) => taintEffect(effect) ?? labelValue(value));
}

const checkTaints = ({ node }: ClusterVars): readonly Problem[] =>
  Object.entries(node?.taints ?? {}).flatMap(([key, texts]) => at(['node', 'taints', key], checkTaintKey(key, texts)));

const masterLabel = 'node-role.kubernetes.io/master';

function checkWorker(vars: ClusterVars): readonly Problem[] {
  const { kubelet, kubeletExtraArgs } = vars.kubeadm;
  const hasOwnTaints = 'registerWithTaints' in kubelet || 'register-with-taints' in kubeletExtraArgs;
  const conflict = error(
    "cannot be combined with the kubelet's registerWithTaints or register-with-taints: one would replace the other",
    'move those taints to node.taints',
  );
  const isMaster = masterLabel in withoutNulls(vars.node?.labels);
  return [
    ...at(['node', 'taints'], hasOwnTaints && listTaints(vars).length > 0 && conflict),
    ...at(['node', 'labels', masterLabel], isMaster && error('marks a control-plane node', 'remove it from workers')),
  ];
}

/** YAML reads `key:` as null, which drops the entry. That is a mistake if no other host has the key. */
function checkNulls(hosts: readonly ClusterHost[]): readonly Problem[] {
  return (['labels', 'annotations', 'taints'] as const).flatMap((kind) => {
    const entries = ({ node }: ClusterVars) => Object.entries(node?.[kind] ?? {});
    const inUse = new Set(
      hosts.flatMap(({ vars }) => entries(vars).flatMap(([key, value]) => (value === null ? [] : key))),
    );
    const fix = kind === 'taints' ? 'write its effect, or remove it' : 'write "" for an empty value, or remove it';
    return checkEach(hosts, (vars) =>
      entries(vars).flatMap(([key]) =>
        at(['node', kind, key], !inUse.has(key) && note('is null, so no Node gets it', fix)),
      ),
    );
  });
}

function checkTaintedWorkers(controlPlanes: readonly ClusterHost[]): readonly Problem[] {
  const asking = controlPlanes.filter(({ vars }) => vars.kubeadm.taintControlPlanes && hasExplicitTaint(vars.kubeadm));
  if (!asking.every(({ groups }) => groups.includes('workers'))) return [];
  const problem = note('has no effect on a host that is also in workers', 'remove it, or remove the host from workers');
  return checkEach(asking, () => at(['kubeadm', 'taintControlPlanes'], problem));
}

/** A cluster without workers runs workloads only if its control-plane nodes are not tainted. */
export const checkSchedulable: ClusterCheck = (hosts) => {
  const controlPlanes = listControlPlanes(hosts);
  const runsPods = hosts.some(isWorker) || controlPlanes.some((host) => !chooseControlPlaneTaint(host, false).tainted);
  if (runsPods || controlPlanes.length === 0) return [];
  const message = 'there are no workers and the control-plane nodes are tainted, so your pods will stay Pending';
  return [
    { path: ['kubeadm', 'taintControlPlanes'], message, fix: 'set it to false, or add workers', severity: 'note' },
  ];
};
