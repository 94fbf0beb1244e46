// Names that a release exported from 'konverge' and that have since been renamed or made internal.

export type {
  /** @deprecated Internal. */ Sources as BundleSources,
} from '../../commands/bundle/context.ts';
export type {
  /** @deprecated Internal. */ DebianArchives,
} from '../../commands/bundle/local-archives.ts';
export {
  /** @deprecated Use `runBundleCommand`. */ runBundleCommand as bundles,
} from '../../commands/on-demand.ts';
export {
  /** @deprecated Use `runReadCommand`. */ runReadCommand as lookAtHosts,
} from '../../commands/with-hooks.ts';
export {
  /** @deprecated Internal. */ manifestDocuments,
} from '../../kube/manifests/documents.ts';
export {
  /** @deprecated Use `ReadCommand`. */ type ReadCommand as Look,
  /** @deprecated Use `ReadContext`. */ type ReadContext as Eyes,
} from '../../lib/cli/commands.ts';
export {
  /** @deprecated Use `ErrorDetails`. */ type ErrorDetails as Details,
  /** @deprecated Use `ErrorLocation`. */ type ErrorLocation as Place,
  /** @deprecated Internal. */ isHostError as isOfTheHost,
} from '../../lib/core/errors.ts';
export {
  /** @deprecated Internal. */ memoize as lately,
} from '../../lib/core/memoize.ts';
export {
  /** @deprecated Internal. */ closest,
  /** @deprecated Internal. */ didYouMean,
} from '../../lib/core/suggest.ts';
export {
  /** @deprecated Internal. */ withoutLeavingHosts as staying,
} from '../../lib/inventory/cluster.ts';
export {
  /** @deprecated Internal. */ varsJsonSchema as jsonSchemaOf,
} from '../../lib/inventory/json-schema.ts';
export {
  /** @deprecated Internal. */ parseOverrides,
} from '../../lib/inventory/overrides.ts';
export {
  /** @deprecated Use `HostHandle`. */ type HostHandle as Reach,
} from '../../lib/play/role.ts';
export {
  /** @deprecated Use `createPainter`. */ createPainter as painter,
} from '../../lib/report/index.ts';
export {
  /** @deprecated Internal. */ table,
} from '../../lib/report/table.ts';
export {
  /** @deprecated Use `PriorChanges`. */ type PriorChanges as Seen,
  /** @deprecated Use `RestartTrigger`. */ type RestartTrigger as Evidence,
} from '../../lib/resources/contract.ts';
export {
  /** @deprecated Internal. */ oldestSupportedRelease as oldestRelease,
} from '../../lib/resources/facts/os.ts';
export {
  /** @deprecated Internal. */ imageName,
  /** @deprecated Internal. */ manifestKinds,
  /** @deprecated Internal. */ pullImages,
} from '../../lib/resources/image.ts';
export {
  /** @deprecated Use `waitFor`. */ waitFor as gate,
} from '../../lib/resources/index.ts';
export {
  /** @deprecated Internal. */ findMismatchedVersion as otherVersion,
} from '../../lib/resources/packages/package.ts';
export {
  /** @deprecated Internal. */ aptConflictsScript as aptRivals,
  /** @deprecated Internal. */ dnfConflictsScript as dnfRivals,
  /** @deprecated Internal. */ repoConflictError as rivalry,
} from '../../lib/resources/packages/repo-conflicts.ts';
export {
  /** @deprecated Internal. */ planned,
} from '../../lib/resources/planned.ts';
export {
  /** @deprecated Internal. */ startedAfter,
} from '../../lib/resources/services/service-probe.ts';
export {
  /** @deprecated Internal. */ sameSysctl,
  /** @deprecated Internal. */ sysctlKey,
} from '../../lib/resources/system/sysctl-values.ts';
export {
  /** @deprecated Internal. */ batchable as kindOf,
  /** @deprecated Use `concurrentProbe`. */ concurrentProbe as sideBySide,
  /** @deprecated Internal. */ splitOutput as answersApart,
} from '../../lib/script/batch.ts';
export {
  /** @deprecated Internal. */ type ProbeBatch as Joint,
} from '../../lib/script/sh.ts';
export {
  /** @deprecated Use `scaledTimeout`. */ scaledTimeout as patiently,
} from '../../lib/script/timeout.ts';
export {
  /** @deprecated Internal. */ readEncrypted as readSealed,
  /** @deprecated Internal. */ writeEncrypted as writeSealed,
} from '../../lib/secrets/encrypted-file.ts';
export {
  /** @deprecated Internal. */ mountPoint,
} from '../mount-point.ts';
