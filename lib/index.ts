// The task library's part of the public API. What only built-in roles need is in internal.ts.

import './core/setup.ts';

/** The zod that konverge uses. Importing zod separately would add its load time to every start. */
export { z } from 'zod';
export { fromAnsible } from './ansible/from-ansible.ts';
export {
  type Drift,
  type ReadCommand,
  type ReadContext,
  runReadCommand,
} from './cli/commands.ts';
export { withFlags } from './cli/custom-flags.ts';
export { main } from './cli/main.ts';
export { printMain } from './cli/program.ts';
export {
  asKonvergeError,
  badInput,
  type Diagnostic,
  type ErrorDetails,
  type ErrorLocation,
  KonvergeError,
  refused,
} from './core/errors.ts';
export { type Fault, fault, type HostDeclarations, refuseFault } from './core/faults.ts';
export { checkHostData } from './core/host-data.ts';
export { isSecret, redact, reveal, type Secret, secret, secretText } from './core/secret.ts';
export { masked } from './core/secret-mask.ts';
export { shaCrypt } from './core/sha-crypt.ts';
export { firstHost, hostSet } from './inventory/cluster.ts';
export { defineInventory, groupVars, hostVars, type TypedHostEntry, type VarsPatch } from './inventory/define.ts';
export { type LoadedInventory, type LoadOptions, loadInventory } from './inventory/load.ts';
export { type SecretLimits, secretString } from './inventory/secret-schema.ts';
export { type ShownVar } from './inventory/show-vars.ts';
export {
  type BecomeSettings,
  type ContainerSettings,
  type HostEntry,
  type HostSet,
  type HostView,
  type Inventory,
  type InventoryDefinition,
  type Problem,
  type SshSettings,
  type VarsSource,
} from './inventory/types.ts';
export { localTree } from './local/local-tree.ts';
export { localFile } from './local/sources.ts';
export { type Artifact, artifact, type Release, sourceFor } from './play/artifact.ts';
export type { DecidedVars } from './play/decided-vars.ts';
export { defineRole, tasks } from './play/define-role.ts';
export { type ExtensiblePlaybook, extensionPoints } from './play/extension-points.ts';
export type { Guard, GuardContext, GuardProblem, HostDefaults } from './play/guard.ts';
export {
  type Cluster,
  type ClusterOf,
  type GroupsOf,
  type Play,
  type Playbook,
  type PlayOptions,
  play,
  playbook,
  type VarsOf,
} from './play/play.ts';
export {
  type Context,
  type HostFacts,
  type HostHandle,
  type Register,
  type Role,
  type RoleContext,
  type RoleDefinition,
  type Step,
} from './play/role.ts';
export type { Stage, StageContext, Stages } from './play/stages.ts';
export { createPainter, type Paint } from './report/index.ts';
export { acceptNotes } from './resources/accept-notes.ts';
export { type Batchable, type BatchedWrite, withBatchedWrite } from './resources/batched-write.ts';
export {
  type AnyResource,
  type Change,
  type CommandResult,
  type Ensurable,
  type Outcome,
  type Outcomes,
  type PriorChanges,
  type Probe,
  type Reader,
  type Resource,
  type ResourceTraits,
  type RestartTrigger,
  type Subject,
  type Watch,
  type WriteOptions,
  type Writer,
} from './resources/contract.ts';
export { type Arch, type Facts, type NetworkInterface, type OsFamily } from './resources/facts/facts.ts';
export * from './resources/index.ts';
export { defineSubjectType, type SubjectType } from './resources/subjects/custom-types.ts';
export * as fields from './schema/fields.ts';
export { batchable, concurrentProbe } from './script/batch.ts';
export { lines, type ProbeBatch, quote, type Script, type ShellValue, sh } from './script/sh.ts';
export { scaledTimeout } from './script/timeout.ts';
