// Names that a release exported from 'konverge/testing' and that have since been renamed or made internal.

export {
  /** @deprecated Use `FakeResponses`. */ type FakeResponses as ToldHosts,
} from '../../lib/testing/fake-session.ts';
export {
  /** @deprecated Use `fakeFacts`. */ fakeFacts as factsOf,
} from '../../lib/testing/hosts.ts';
export {
  /** @deprecated Use `findResource`. */ findResource as find,
  /** @deprecated Use `plannedContent`. */ plannedContent as contentOf,
  /** @deprecated Use `planRole`. */ planRole as planOf,
  /** @deprecated Use `resourceTitles`. */ resourceTitles as titles,
} from '../../lib/testing/plan.ts';
export {
  /** @deprecated Use `AppliedChange`. */ type AppliedChange as Deed,
  /** @deprecated Use `ExecutedScript`. */ type ExecutedScript as Ran,
  /** @deprecated Use `RunResult`. */ type RunResult as Done,
} from '../../lib/testing/recorder.ts';
export {
  /** @deprecated Use `FakeHostsOptions`. */ type FakeHostsOptions as WorldOptions,
  /** @deprecated Use `fakeHosts`. */ fakeHosts as world,
  /** @deprecated Use `realHosts`. */ realHosts as worldOf,
  /** @deprecated Use `TestHosts`. */ type TestHosts as World,
} from '../../lib/testing/test-hosts.ts';
