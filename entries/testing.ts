// The public API of 'konverge/testing': docs/reference/api.md.

import '../lib/core/setup.ts';

export { type ContainerHostsOptions, containerHosts } from '../lib/testing/container-hosts.ts';
export { type FakeResponses } from '../lib/testing/fake-session.ts';
export type { HostState } from '../lib/testing/host-state.ts';
export { fakeFacts, host } from '../lib/testing/hosts.ts';
export {
  findResource,
  type Plan,
  type PlanOptions,
  plannedContent,
  planRole,
  resourceTitles,
} from '../lib/testing/plan.ts';
export { type AppliedChange, type ExecutedScript, type RunResult } from '../lib/testing/recorder.ts';
export {
  type DescribedHostsOptions,
  type FakeHostsOptions,
  fakeHosts,
  type RunOptions,
  realHosts,
  type TestHosts,
} from '../lib/testing/test-hosts.ts';
export type * from './signature-types/testing.ts';
