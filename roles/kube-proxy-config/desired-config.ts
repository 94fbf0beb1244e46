import { mergeConfigFields } from '../../kube/api/component-config.ts';
import { lessGarbageCollection } from '../../kube/api/kubectl.ts';
import { kubeadmOutputProbe } from '../../kube/kubeadm/cached-output.ts';
import { listFieldEntries, type Plan, planConfig } from '../../kube/kubeadm/config-plan.ts';
import { type AnyResource, type Context, sh } from '../../lib/index.ts';
import { roleRecord, withoutEntries } from '../../lib/internal.ts';

/** Each control-plane node has this record, because any of them may act for the cluster next time. */
const record = roleRecord('kube-proxy-config');

const defaultsProbe = kubeadmOutputProbe(
  'kube-proxy-defaults',
  sh`${lessGarbageCollection} kubeadm config print init-defaults --component-configs KubeProxyConfiguration`,
);

interface Options {
  /** Without it, the fields are only merged. */
  readonly podSubnet?: string | undefined;
}

interface DesiredConfig {
  readonly plan: (current: string, repairDrift?: boolean) => Plan;
  /** Whether kubeadm's defaults are known. Otherwise the plan finds no drift. */
  readonly isComparable: boolean;
  /** These update the host's record, before and after the change. */
  readonly before: readonly (AnyResource | false)[];
  readonly after: AnyResource | false;
}

/** Derives the configuration from kubeadm's defaults, the fields, and the record of earlier fields. */
export async function readDesiredConfig(
  context: Context,
  fields: Readonly<Record<string, unknown>>,
  { podSubnet }: Options,
): Promise<DesiredConfig> {
  if (podSubnet === undefined)
    return {
      plan: (current) => ({ text: mergeConfigFields(current, fields), drift: [] }),
      isComparable: false,
      before: [],
      after: false,
    };
  const [recorded, output] = await Promise.all([record.read(context), context.read(defaultsProbe)]);
  if (output.error !== '') context.note(`kube-proxy's settings were not compared with kubeadm's: ${output.error}`);
  const printed = output.text.split(/^---\n/m).find((document) => /^kind: KubeProxyConfiguration$/m.test(document));
  const defaults = printed === undefined ? undefined : mergeConfigFields(printed, { clusterCIDR: podSubnet });
  const entries = listFieldEntries(fields);
  const leftovers = withoutEntries(recorded, entries);
  return {
    plan: (current, repairDrift) =>
      planConfig({ current, defaults, leftovers: leftovers.map(({ name }) => name), repairDrift }, fields),
    isComparable: defaults !== undefined,
    before: [record.add(entries), output.cached],
    after: defaults !== undefined && record.drop(leftovers),
  };
}
