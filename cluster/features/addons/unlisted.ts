import { addonRecordsProbe } from '../../../kube/addons/record.ts';
import { actingNode } from '../../../kube/control-plane/nodes.ts';
import { KonvergeError, type Step, tasks } from '../../../lib/index.ts';
import { isControlPlane } from '../../core/topology.ts';
import type { ClusterVars } from '../../vars.ts';
import { listAddons } from './entries.ts';

export const unlistedProblem = 'is installed, but the vars do not list it';
export const unlistedFix = (name: string): string => `list it, or set addons.${name}.state: absent`;

/** Returns the step that notes each add-on which has left the vars. Records that it cannot read do not fail the run. */
export const unlistedAddonsStep = (isSelected: (host: string) => boolean = () => true): Step<ClusterVars> =>
  tasks<ClusterVars>('unlisted-addons', async (context, vars) => {
    const acting = await actingNode(context, 'controlPlane', { isSelected, healthyOn: vars.cluster.apiPort });
    if (acting?.host.name !== context.host.name) return;
    const listed = new Set(listAddons(vars).map(({ name }) => name));
    try {
      for (const [name, record] of await context.read(addonRecordsProbe)) {
        if (record.listed === true && !listed.has(name))
          context.note(`add-on ${name} ${unlistedProblem}; ${unlistedFix(name)}`, { id: 'addon-kept' });
      }
    } catch (error) {
      if (!(error instanceof KonvergeError) || !['ProbeFailed', 'Refused'].includes(error.code)) throw error;
      context.note(`the installed add-ons could not be listed: ${error.message}`);
    }
  })
    .tagged('addons')
    .when(isControlPlane);
