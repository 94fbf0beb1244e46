import type { ApiServer } from '../../kube/api/kubectl.ts';
import {
  changesMtu,
  checkCalicoChange,
  checkCalicoDowngrade,
  describeEffects,
  selectRegistry,
  updatePool,
} from '../../kube/calico/changes.ts';
import type { CalicoState } from '../../kube/calico/state.ts';
import type { CalicoVars } from '../../kube/calico/vars.ts';
import type { Context } from '../../lib/index.ts';
import { assertNoProblems } from '../../lib/internal.ts';

/** The settings of the manifest that depend on what the cluster runs. */
interface RunningSettings {
  readonly imageRegistry: string;
  readonly annotateMtu: boolean;
}

/**
 * Checks the vars against the running Calico, updates its IP pool, and notes what else they will change.
 * @throws Refused if the vars would break it
 */
export async function prepareChange(
  context: Context,
  api: ApiServer,
  state: CalicoState,
  vars: CalicoVars,
): Promise<RunningSettings> {
  if (vars.refuseDowngrade === true) assertNoProblems(checkCalicoDowngrade(state, vars.version));
  assertNoProblems(await checkCalicoChange(context, api, state, vars));

  await updatePool(context, api, state, vars);
  for (const effect of describeEffects(state, vars)) context.note(effect);

  return { imageRegistry: selectRegistry(state, vars), annotateMtu: state.hasMtuAnnotation || changesMtu(state, vars) };
}
