import type { Problem } from '../../lib/index.ts';
import { withoutLeavingHosts } from '../../lib/internal.ts';
import { controlPlaneTaint } from '../../roles/node-metadata/vars.ts';
import { canRunDns, listTaints, splitTaints, withoutNulls } from '../node-metadata.ts';
import type { ClusterVars } from '../schema/index.ts';
import { hasExplicitTaint } from '../schema/kubeadm.ts';
import { type ClusterHost, isNode, isWorker, listControlPlanes } from '../topology.ts';
import { checkEach } from './check-each.ts';
import { labelKey, labelValue } from './components/labels.ts';
import { at, error, type Finding, note } from './findings.ts';
import { firstFinding, satisfying } from './rules.ts';
import type { ClusterCheck } from './topology.ts';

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

const reserved = (owner: string, fix = 'remove it'): Finding => error(`is set by ${owner}`, fix);

function checkReservedLabel(key: string): Finding | undefined {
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

function checkAnnotationKey(key: string): Finding | undefined {
  if (key.startsWith('konverge/')) return reserved('konverge', 'use another prefix');
  if (key.startsWith('kubeadm.alpha.kubernetes.io/')) return reserved('kubeadm');
  // Unlike that of a label, the prefix may have capital letters.
  return labelKey(key.toLowerCase());
}

const effects = ['NoSchedule', 'PreferNoSchedule', 'NoExecute'];
const taintEffect = satisfying(
  (text) => effects.includes(text),
  'the effect of a taint',
  `write EFFECT or VALUE:EFFECT, with one of ${effects.join(', ')}`,
);

/** The node lifecycle controller removes these from a Node that does not have the condition. */
const conditionTaint =
  /^node\.kubernetes\.io\/(?:not-ready|unreachable|unschedulable|network-unavailable|(?:memory|disk|pid)-pressure)$/;

function checkTaintKey(key: string, texts: string | readonly string[] | null): Finding | undefined {
  const taints = splitTaints(key, texts);
  if (taints.length === 0) return undefined;
  if (conditionTaint.test(key)) return reserved('Kubernetes');
  if (key === controlPlaneTaint.key) return reserved('kubeadm', 'set kubeadm.taintControlPlanes instead');
  if (new Set(taints.map(({ effect }) => effect)).size < taints.length)
    return error('has the same effect twice', 'keep one value for each effect');
  return labelKey(key) ?? firstFinding(taints, ({ value = '', effect }) => taintEffect(effect) ?? labelValue(value));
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
  const finding = note('has no effect on a host that is also in workers', 'remove it, or remove the host from workers');
  return checkEach(asking, () => at(['kubeadm', 'taintControlPlanes'], finding));
}
