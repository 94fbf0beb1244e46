export { fakeFacts, fakeFacts as factsOf, host } from './hosts.ts';
export type {
  AppliedChange,
  AppliedChange as Deed,
  ExecutedScript,
  ExecutedScript as Ran,
  RunResult,
  RunResult as Done,
} from './recorder.ts';
export {
  findResource,
  findResource as find,
  type Plan,
  type PlanOptions,
  plannedContent,
  plannedContent as contentOf,
  planRole,
  planRole as planOf,
  resourceTitles,
  resourceTitles as titles,
} from './plan.ts';
export type { FakeResponses, FakeResponses as ToldHosts } from './fake-session.ts';
export {
  type FakeHostsOptions,
  type FakeHostsOptions as WorldOptions,
  fakeHosts,
  fakeHosts as world,
  type RunOptions,
  realHosts,
  realHosts as worldOf,
  type TestHosts,
  type TestHosts as World,
} from './test-hosts.ts';
