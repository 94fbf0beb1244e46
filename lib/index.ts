import './core/setup.ts';
import './core/uncompiled.ts';

/** For the vars of your own roles: zod's own hundred files would take as long to load as all the rest. */
export { z } from 'zod';
export type { DebianArchives, Sources as BundleSources } from './bundle/index.ts';
export { manifestKinds } from './bundle/manifest-kinds.ts';
export {
  addressAt,
  type Cidr,
  cidrContains,
  cidrContains as contains,
  cidrsOverlap,
  cidrsOverlap as overlap,
  formatAddress,
  formatNetwork,
  formatNetwork as networkOf,
  isReservedAddress,
  isReservedAddress as isReservedIn,
  parseAddress,
  parseCidr,
} from './core/cidr.ts';
export {
  type Drift,
  execOnHosts,
  importKubespray,
  initRepository,
  type ReadCommand,
  type ReadCommand as Look,
  type ReadContext,
  type ReadContext as Eyes,
  runBundleCommand,
  runBundleCommand as bundles,
  runReadCommand,
  runReadCommand as lookAtHosts,
  showFacts,
} from './cli/commands.ts';
export { main } from './cli/main.ts';
export { withFlags } from './cli/custom-flags.ts';
export { printMain } from './cli/print-main.ts';
export { secretsMain } from './cli/secrets/main.ts';
export { badInput } from './compat/faults.ts';
export { mountPoint } from './compat/mount-point.ts';
export {
  asKonvergeError,
  type Diagnostic,
  type Diagnostic as Fault,
  type ErrorDetails,
  type ErrorDetails as Details,
  type ErrorLocation,
  type ErrorLocation as Place,
  isHostError,
  isHostError as isOfTheHost,
  KonvergeError,
  refused,
} from './core/errors.ts';
export * as fields from './schema/fields.ts';
export { fromAnsible } from './ansible/from-ansible.ts';
export {
  createCluster,
  createCluster as clusterOf,
  hostSet,
  withoutLeavingHosts,
  withoutLeavingHosts as staying,
} from './inventory/cluster.ts';
export { defineInventory, groupVars, type TypedHostEntry, type VarsPatch } from './inventory/define.ts';
export { varsJsonSchema, varsJsonSchema as jsonSchemaOf } from './inventory/json-schema.ts';
export { type LoadedInventory, type LoadOptions, loadInventory } from './inventory/load.ts';
export { parseOverrides } from './inventory/overrides.ts';
export { type SecretLimits, secretString } from './inventory/secret-schema.ts';
export type { ShownVar } from './inventory/show-vars.ts';
export type {
  BecomeSettings,
  HostEntry,
  HostSet,
  HostView,
  Inventory,
  InventoryDefinition,
  Problem,
  SshSettings,
  VarsSource,
} from './inventory/types.ts';
export { batchable, batchable as kindOf, splitOutput, splitOutput as answersApart } from './script/batch.ts';
export { memoize, memoize as lately } from './core/memoize.ts';
export { scaledTimeout, scaledTimeout as patiently } from './script/timeout.ts';
export { type Artifact, artifact, type Release, sourceFor } from './play/artifact.ts';
export { defineRole } from './play/define-role.ts';
export {
  type Cluster,
  type GroupsOf,
  type Play,
  type Playbook,
  type PlayOptions,
  play,
  playbook,
  type VarsOf,
} from './play/play.ts';
export type { Context, HostFacts, HostHandle, HostHandle as Reach, Role, RoleDefinition, Step } from './play/role.ts';
export { createPainter, createPainter as painter, type Paint } from './report/index.ts';
export { table } from './report/table.ts';
export type {
  AnyResource,
  Change,
  CommandResult,
  Outcome,
  Outcomes,
  PriorChanges,
  PriorChanges as Seen,
  Probe,
  Resource,
  RestartTrigger,
  RestartTrigger as Evidence,
  WriteOptions,
  Writer,
} from './resources/contract.ts';
export type { Arch, Facts, NetworkInterface, OsFamily } from './resources/facts/facts.ts';
export { oldestSupportedRelease, oldestSupportedRelease as oldestRelease } from './resources/facts/os.ts';
export { pullImages } from './resources/image.ts';
export {
  absent,
  archive,
  block,
  blockAbsent,
  command,
  directory,
  download,
  edit,
  file,
  hostname,
  image,
  imageName,
  kernelModule,
  line,
  manifest,
  output,
  packageRepo,
  pkg,
  pkgAbsent,
  removal,
  service,
  swapOff,
  symlink,
  sysctls,
  timezone,
  unit,
  waitFor,
  waitFor as gate,
} from './resources/index.ts';
export { manifestDocuments } from './resources/manifests/documents.ts';
export { noConflictingPackages } from './resources/packages/conflicting.ts';
export { findMismatchedVersion, findMismatchedVersion as otherVersion } from './resources/packages/package.ts';
export {
  aptConflictsScript,
  aptConflictsScript as aptRivals,
  dnfConflictsScript,
  dnfConflictsScript as dnfRivals,
  repoConflictError,
  repoConflictError as rivalry,
} from './resources/packages/repo-conflicts.ts';
export { planned } from './resources/planned.ts';
export { precondition } from './resources/precondition.ts';
export { startedAfter } from './resources/services/service-probe.ts';
export { sameSysctl, sysctlKey } from './resources/system/sysctl-values.ts';
export { isSecret, redact, reveal, type Secret, secret } from './core/secret.ts';
export {
  readEncrypted,
  readEncrypted as readSealed,
  writeEncrypted,
  writeEncrypted as writeSealed,
} from './secrets/index.ts';
export { lines, type ProbeBatch, type ProbeBatch as Joint, quote, type Script, type ShellValue, sh } from './script/sh.ts';
export { concurrentProbe, concurrentProbe as sideBySide } from './script/side-by-side.ts';
export { closest, didYouMean } from './core/suggest.ts';
