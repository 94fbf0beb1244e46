// Lets services that are only enabled or started share a batch of writes with each other, and with their units.

import { sh } from '../../script/sh.ts';
import { allOf, type BatchedWrite, withBatchedWrite } from '../batched-write.ts';
import type { PriorChanges, Resource } from '../contract.ts';
import type { Dependencies } from './pending-restart.ts';
import { onlyAdds, type ServicePlan } from './service-apply.ts';
import type { ServiceOptions } from './service-options.ts';
import { isUp, type ServiceState } from './service-probe.ts';
import { hasProperties } from './unit-batch.ts';

interface BatchedService {
  readonly unit: string;
  readonly desired: ServiceOptions;
  readonly dependencies: Dependencies['items'];
  readonly buildPlan: (state: ServiceState, prior: PriorChanges) => ServicePlan;
}

export function allowBatching(resource: Resource<ServiceState>, service: BatchedService): Resource<ServiceState> {
  const { user, validate, verify, stayUpSeconds } = service.desired;
  // A user's systemd may have to be started first. A check of the author's must pass before the next change.
  if ((user ?? validate ?? verify ?? stayUpSeconds) !== undefined) return resource;
  return withBatchedWrite(resource, {
    describe: (state: ServiceState, prior, earlier) => describeService(service, state, prior, earlier.length === 0),
  });
}

/** @param isFirst - false if earlier writes of the batch may bring the unit's file */
function describeService(
  { unit, desired, dependencies, buildPlan }: BatchedService,
  probed: ServiceState,
  prior: PriorChanges,
  isFirst: boolean,
): BatchedWrite<ServiceState> | undefined {
  // Only the probe can tell whether a restart is pending, or a unit is between two crashes.
  if ((dependencies.length > 0 && isUp(probed)) || probed.isCrashing === true) return undefined;

  const isExpected = !isFirst && probed.load === 'not-found' && (desired.enabled === true || desired.running === true);
  const state = isExpected ? { ...probed, load: 'loaded', file: 'disabled' } : probed;
  // Unlike `show`, `is-enabled` sees a link that was created since the last reload.
  const hasFileState = sh`[ "$(systemctl is-enabled -- ${state.id || unit} 2>/dev/null)" = ${state.file} ]`;
  // The unit of a new script in /etc/init.d exists only after the reload that enabling it brings.
  const mayBeGenerated = state.load === 'not-found' && !unit.endsWith('.timer');
  return {
    before: state,
    isAsProbed: allOf(
      hasProperties(unit, { LoadState: state.load, ActiveState: state.active }),
      desired.enabled === undefined || state.file === '' ? undefined : hasFileState,
    ),
    isAlone: mayBeGenerated || !onlyAdds(buildPlan(state, prior)),
  };
}
