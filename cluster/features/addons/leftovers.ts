import { z } from 'zod';
import { addonRecordsProbe } from '../../../kube/addons/record.ts';
import { actingNode } from '../../../kube/control-plane/nodes.ts';
import { defineRole, KonvergeError, type Step } from '../../../lib/index.ts';
import { type ClusterHost, isControlPlane } from '../../core/topology.ts';
import type { ClusterVars } from '../../vars.ts';
import { listAddons } from './entries.ts';

export const leftoverProblem = 'is installed, but the vars do not list it';
export const leftoverFix = (name: string): string => `list it, or set addons.${name}.state: absent`;

const leftoverVars = z.strictObject({ apiPort: z.int(), listed: z.array(z.string()) });

/** Returns the step that notes each add-on that was removed from the vars. Unreadable records do not fail the run. */
export function leftoverAddonsStep(isSelected: (host: string) => boolean = () => true): Step<ClusterVars> {
  const role = defineRole({
    name: 'unlisted-addons',
    vars: leftoverVars,
    async run(context, { apiPort, listed }) {
      const acting = await actingNode(context, 'controlPlane', { isSelected, healthyOn: apiPort });
      if (acting?.host.name !== context.host.name) return;
      try {
        for (const [name, record] of await context.read(addonRecordsProbe)) {
          if (record.listed === true && !listed.includes(name))
            context.note(`add-on ${name} ${leftoverProblem}; ${leftoverFix(name)}`, { id: 'addon-kept' });
        }
      } catch (error) {
        if (!(error instanceof KonvergeError) || !['ProbeFailed', 'Refused'].includes(error.code)) throw error;
        context.note(`the installed add-ons could not be listed: ${error.message}`);
      }
    },
  });
  return role
    .for(({ vars }: ClusterHost) => ({
      apiPort: vars.cluster.apiPort,
      listed: listAddons(vars).map(({ name }) => name),
    }))
    .tagged('addons')
    .when(isControlPlane);
}
