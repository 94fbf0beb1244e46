import {
  findHealthyControlPlane,
  hostApiServer,
  listControlPlanes,
  noControlPlane,
} from '../../kube/control-plane/nodes.ts';
import { defineRole, type RoleContext, refused } from '../../lib/index.ts';
import { planned } from '../../lib/internal.ts';
import { hasControlPlaneTaint, planNode } from './plan.ts';
import { id, kind, type PlanNodes, patchedNodes } from './resource.ts';
import { type LiveNode, type LiveNodes, nodeRecordsProbe, nodesProbe, parseRecord, recordAnnotation } from './state.ts';
import { controlPlaneTaint, type DesiredNode, type NodeMetadataVars, nodeMetadataVars } from './vars.ts';

/**
 * Sets the labels, taints and annotations of Nodes, and removes those that it set earlier and that are no longer in the
 * vars. One host of the play does this for all Nodes, through the first healthy control-plane node.
 */
export const nodeMetadata = defineRole({ name: 'node-metadata', vars: nodeMetadataVars, run: updateNodes });

async function updateNodes(context: RoleContext, vars: NodeMetadataVars): Promise<void> {
  const controlPlanes = listControlPlanes(context.inventory, vars.controlPlaneGroup).map(({ name }) => name);
  const via = await findHealthyControlPlane(context, vars);
  const candidates = (vars.runOn ?? controlPlanes).filter((name) => !context.failedHosts.has(name));
  if (context.host.name !== (candidates.find((name) => name === via?.host.name) ?? candidates[0])) return;
  const isUsed = vars.applyDefaultTaint || vars.nodes.some(hasSettings);
  const plan = createPlanner(context, vars, controlPlanes);
  if (via === undefined) {
    if (!isUsed) return;
    if (!context.check) throw refused(noControlPlane, { fix: 'run npx konverge site without --tags and --limit' });
    const changes = [...plan(new Map()).values()].flatMap((node) => node.changes);
    await context.ensure(planned(kind, id, changes));
    return;
  }
  const api = hostApiServer(via.host, vars);
  const live = await via.read(isUsed ? nodesProbe(api) : nodeRecordsProbe(api));
  noteKeptTaints(context, vars, live, controlPlanes);
  const hasRecords = vars.nodes.some(({ name }) => live.get(name)?.annotations[recordAnnotation] !== undefined);
  if (isUsed || hasRecords) await via.ensure(patchedNodes(plan, api));
}

const hasSettings = ({ labels, annotations, taints = [], taintControlPlane }: DesiredNode): boolean =>
  taintControlPlane !== undefined || taints.length + Object.keys({ ...labels, ...annotations }).length > 0;

/** A missing Node is skipped. Under `--check` it is one that the run would join. */
function createPlanner(
  { check, failedHosts }: RoleContext,
  vars: NodeMetadataVars,
  controlPlanes: readonly string[],
): PlanNodes {
  return (live) =>
    new Map(
      vars.nodes.flatMap((desired) => {
        const byDefault = controlPlanes.includes(desired.name) ? vars.hasWorkers : undefined;
        const willJoin = check && !failedHosts.has(desired.name);
        const node = live.get(desired.name) ?? (willJoin ? predictNode(desired, byDefault) : undefined);
        if (node === undefined) return [];
        const isNew = node.created.getTime() >= performance.timeOrigin;
        return [[desired.name, planNode(desired, node, { byDefault, applyDefault: vars.applyDefaultTaint, isNew })]];
      }),
    );
}

/** Returns the Node as kubeadm registers it. */
function predictNode({ name, taints = [], taintControlPlane }: DesiredNode, byDefault: boolean | undefined): LiveNode {
  const registered = (taintControlPlane ?? byDefault) === true ? [controlPlaneTaint, ...taints] : taints;
  return { name, created: new Date(), taints: registered, labels: {}, annotations: {} };
}

/** Reports control-plane nodes that keep a state other than the default, because the vars do not decide. */
function noteKeptTaints(
  { note }: RoleContext,
  vars: NodeMetadataVars,
  live: LiveNodes,
  controlPlanes: readonly string[],
) {
  const differing = vars.nodes.flatMap(({ name, taintControlPlane }) => {
    const node = live.get(name);
    if (node === undefined || !controlPlanes.includes(name) || taintControlPlane !== undefined) return [];
    const getsDefault = vars.applyDefaultTaint || parseRecord(node.annotations[recordAnnotation]).controlPlaneTaint;
    return getsDefault || hasControlPlaneTaint(node) === vars.hasWorkers ? [] : [name];
  });
  if (differing.length === 0) return;
  const names = differing.join(', ');
  note(
    vars.hasWorkers
      ? `the cluster has workers, but your pods can also run on ${names}: set kubeadm.taintControlPlanes to true to add the control-plane taint, or to false to keep this`
      : `the inventory has no workers, but the control-plane taint keeps your pods off ${names}: set kubeadm.taintControlPlanes to false to remove it, or to true to keep it`,
  );
}
