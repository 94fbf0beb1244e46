import {
  type Change,
  type Probe,
  precondition,
  type Resource,
  refused,
  type Script,
  sh,
  type Writer,
} from '../../index.ts';
import { type ApiServer, defineKubectl } from '../kubectl.ts';
import { type Budget, budgetsTemplate, findBlockingBudgets, parseBudget } from './budgets.ts';
import { type Cordon, cordonFields, cordonNode, parseCordon, uncordonNode } from './cordon.ts';
import { isUnmanaged, needsEviction, type PodSummary, parsePod, podsTemplate } from './pods.ts';

export interface DrainOptions {
  /** for people, written on the Node: `upgrade to 1.32.13` */
  readonly why: string;
  /** how long budgets and slow pods are waited for */
  readonly seconds: number;
  /** also pods that nothing would make anew; else they are a reason to refuse */
  readonly evenAlone: boolean;
}

/** What a Node carries; undefined = there is no such Node. */
export type DrainState =
  | (Cordon & {
      /** those that a drained Node is without */
      readonly pods: readonly PodSummary[];
      readonly budgets: readonly Budget[];
    })
  | undefined;

/**
 * Afterwards the Node is cordoned, by a lease that says why, and its pods have gone elsewhere as their PodDisruptionBudgets
 * allowed it. `via` is the control plane that this is ensured on. `cordonReturned` ends it; a run that died in between left
 * the lease, and the next one goes on from it.
 * @throws Refused when it does not come to that in time, with the pods and the budgets that held them; the Node then takes pods again
 */
export function drainedNode(node: string, via: ApiServer, options: DrainOptions): Resource<DrainState> {
  return {
    kind: 'drain',
    id: node,
    ...lossless(node, via, options),
    diff: (load) => toDo(load, options.why),
    async apply(host, load) {
      if (load === undefined) return;
      if (!load.unschedulable) await cordonNode(host, node, options.why, via);
      const left = await evict(host, node, via, options);
      if (left === undefined) return;
      if (!load.unschedulable || load.lease !== undefined) await uncordonNode(host, node, via);
      throw left;
    },
  };
}

/** Asks before anything else is done to a Node whether its pods would come again elsewhere. @throws Refused when not */
export const drainPrecondition = (
  node: string,
  via: ApiServer,
  options: Pick<DrainOptions, 'evenAlone'>,
): Resource<DrainState> => precondition('drainable', node, lossless(node, via, options));

export interface DrainPreview {
  /** pods that a drain would end for good: `default/debug` */
  readonly alone: readonly string[];
  /** PodDisruptionBudgets that let none of their pods go at this moment */
  readonly closed: readonly string[];
}

/** What a drain of the Node would meet with. Asked on a control plane. */
export const drainPreviewProbe = (node: string, via: ApiServer): Probe<DrainPreview> => ({
  script: lookAt(node, via),
  parse(out) {
    const { pods, budgets } = parseLoad(out.toString('utf8')) ?? { pods: [], budgets: [] };
    const closed = new Set(pods.flatMap((pod) => findBlockingBudgets(pod, budgets)).map(nameOf));
    return { alone: pods.filter(isUnmanaged).map(nameOf), closed: [...closed] };
  },
});

const lossless = (node: string, via: ApiServer, { evenAlone }: Pick<DrainOptions, 'evenAlone'>) => ({
  probe: { script: lookAt(node, via), parse: (out: Buffer) => parseLoad(out.toString('utf8')) },
  refuse(load: DrainState) {
    const alone = evenAlone ? [] : (load?.pods.filter(isUnmanaged) ?? []);
    return alone.length === 0 ? undefined : wouldBeLost(node, alone);
  },
});

function lookAt(node: string, via: ApiServer): Script {
  return sh`${defineKubectl(via)}
node=$(k get node ${node} --ignore-not-found -o ${`jsonpath=${cordonFields}`}) || exit 1
[ -n "$node" ] || exit 0
pods=$(k get pods --all-namespaces --field-selector spec.nodeName=${node} -o ${podsTemplate}) || exit 1
budgets=$(k get poddisruptionbudgets --all-namespaces -o ${budgetsTemplate}) || exit 1
printf '%s\n@@\n' "$node" "$pods" "$budgets"`;
}

function parseLoad(text: string): DrainState {
  if (text === '') return undefined;
  const [node = '', pods = '', budgets = ''] = text.split(/\n?@@\n/);
  const linesOf = (part: string): readonly string[] => part.split('\n').filter((line) => line !== '');
  return {
    ...parseCordon(node),
    pods: linesOf(pods).map(parsePod).filter(needsEviction),
    budgets: linesOf(budgets).map(parseBudget),
  };
}

function toDo(load: DrainState, why: string): readonly Change[] {
  if (load === undefined) return [];
  const cordon = load.unschedulable ? [] : [{ path: 'cordon', to: why }];
  return [...cordon, ...load.pods.map((pod) => ({ path: 'pod', from: nameOf(pod), to: fateOf(pod, load.budgets) }))];
}

function fateOf(pod: PodSummary, budgets: readonly Budget[]): string {
  if (isUnmanaged(pod)) return 'deleted for good: nothing makes it anew';
  const held = findBlockingBudgets(pod, budgets);
  return held.length === 0 ? 'evicted' : `evicted once ${held.map(nameOf).join(', ')} allows it`;
}

/** undefined = they are gone; else why not. */
async function evict(host: Writer, node: string, via: ApiServer, { seconds, evenAlone }: DrainOptions) {
  // kubectl asks again every 5 s while a budget forbids it, and ends by itself.
  const drain = sh`${defineKubectl(via, seconds + 30)}
k drain ${node} --ignore-daemonsets --delete-emptydir-data ${evenAlone ? ['--force'] : []} --timeout=${`${seconds}s`}`;
  const { code, stderr } = await host.run(drain, {
    what: `drain ${node}`,
    timeout: seconds + 60,
    okCodes: [0, 1, 124],
  });
  if (code === 0) return undefined;
  const { stdout } = await host.run(lookAt(node, via), { what: `look at the pods of ${node}` });
  const load = parseLoad(stdout.toString('utf8'));
  // What kubectl waited for in vain may have been pods that are back, as they tolerate the cordon.
  return load === undefined || load.pods.length === 0 ? undefined : notDrained(node, load, stderr.toString('utf8'));
}

function notDrained(node: string, { pods, budgets }: NonNullable<DrainState>, said: string) {
  const left = pods.map((pod) => {
    const held = findBlockingBudgets(pod, budgets).map((budget) => `PodDisruptionBudget ${nameOf(budget)}`);
    return held.length === 0 ? nameOf(pod) : `${nameOf(pod)} (held by ${held.join(', ')})`;
  });
  return refused(`${node} could not be drained: ${left.join(', ')} did not go`, {
    touched: true,
    said: said.trim().split('\n').slice(-20).join('\n'),
    fix: 'a budget that allows no disruption needs more replicas, or ones that are Ready; a pod that does not end says why in its log. The Node takes new pods again, unless somebody else had cordoned it',
  });
}

const wouldBeLost = (node: string, alone: readonly PodSummary[]) =>
  refused(`${node} has pods that nothing would make anew elsewhere: ${alone.map(nameOf).join(', ')}`, {
    fix: 'delete them, or give them a Deployment; or allow the drain to delete such pods',
  });

const nameOf = ({ namespace, name }: { readonly namespace: string; readonly name: string }): string =>
  `${namespace}/${name}`;
