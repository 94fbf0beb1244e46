import type { Problem } from '../../lib/index.ts';
import { error } from './problems.ts';
import { firstProblem, listOf, matching, oneOf, type Rule } from './rules.ts';
import { isMap, parsePairs, toText } from './values.ts';

// https://kubernetes.io/docs/concepts/overview/working-with-objects/labels/#syntax-and-character-set
const name = '[A-Za-z0-9](?:[\\w.-]{0,61}[A-Za-z0-9])?';
const dnsLabel = '[a-z0-9](?:[a-z0-9-]*[a-z0-9])?';
const nameFix = 'use up to 63 letters, digits, - _ and ., starting and ending with a letter or digit';

export const labelKey = matching(
  new RegExp(`^(?:(?=[^/]{1,253}/)${dnsLabel}(?:\\.${dnsLabel})*/)?${name}$`),
  'a valid key',
  `${nameFix}, after an optional prefix such as example.com/`,
);
export const labelValue = matching(new RegExp(`^(?:${name})?$`), 'a valid value', nameFix);

/** The labels in the namespaces kubernetes.io and k8s.io that a kubelet may set: IsKubeletLabel in k8s.io/kubelet. */
const kubeletLabels = [
  /(?:^|\.)(?:kubelet|node)\.kubernetes\.io\//,
  /^kubernetes\.io\/(?:hostname|os|arch)$/,
  /^beta\.kubernetes\.io\/(?:instance-type|os|arch)$/,
  /^(?:topology|failure-domain\.beta)\.kubernetes\.io\/(?:zone|region)$/,
];

function checkLabel([label, text = '']: readonly [string, string | undefined]): Problem | undefined {
  if (/(?:^|\.)(?:kubernetes|k8s)\.io\//.test(label) && !kubeletLabels.some((form) => form.test(label))) {
    const fix = 'move it to node.labels, or use the prefix node.kubernetes.io/ or your own';
    return error(`a kubelet may not set the label ${label}, and exits`, fix);
  }
  return labelKey(label) ?? labelValue(text);
}

/** The value of the kubelet's --node-labels. */
export const nodeLabels: Rule = (labels) => firstProblem(Object.entries(parsePairs(toText(labels))), checkLabel);

const effect = oneOf('NoSchedule PreferNoSchedule NoExecute', 'the effect of a taint');

/** Converts `key=value:Effect` to the form of registerWithTaints. */
export function parseTaint(text: string): object {
  const [, taintKey, taintValue, taintEffect] = /^([^=:]*)(?:=([^:]*))?(?::(.*))?$/.exec(text) ?? [];
  return { key: taintKey, value: taintValue, effect: taintEffect };
}

export const taints = listOf((taint) => {
  const fix = 'write { key: dedicated, value: gpu, effect: NoSchedule }; in a flag, dedicated=gpu:NoSchedule';
  const { key: taintKey, value: taintValue = '', effect: taintEffect, ...others } = isMap(taint) ? taint : {};
  const isComplete =
    [taintKey, taintValue, taintEffect].every((part) => typeof part === 'string') && taintEffect !== '';
  if (!isComplete || Object.keys(others).length > 0) return error(`${toText(taint)} is not a valid taint`, fix);
  return labelKey(taintKey) ?? labelValue(taintValue) ?? effect(taintEffect);
});
