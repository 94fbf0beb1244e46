export { formatCount } from './core/count.ts';
export { assertNoProblems, problemIf } from './core/diagnostics.ts';
export {
  errorMessage,
  type HostFinding,
  isHostError,
  isUnreachable,
  refusedForFindings,
  timedOut,
} from './core/errors.ts';
export { fault, refuseFault, reportFault } from './core/faults.ts';
export { gitLoginEnv } from './core/git-login.ts';
export { globMatcher } from './core/glob.ts';
export { readInputFile, readTextFile } from './core/input-file.ts';
export {
  canonicalAddress,
  derivedNetworks,
  expandedAddress,
  familyOf,
  type IpFamily,
  ipFamily,
  isDualStack,
  isReservedIn,
  networkContains,
  networkOfFamily,
  networksOverlap,
  nthAddress,
  parseNetwork,
  splitNetworks,
  summarizeAddresses,
  urlHost,
} from './core/ip.ts';
export { memoize, memoizeWeakly } from './core/memoize.ts';
export {
  deepMerge,
  getAtPath,
  getOwn,
  groupBy,
  isPlainMap,
  omitUndefined,
  revealAll,
} from './core/objects.ts';
export { konvergeVersion } from './core/package-version.ts';
export { trimTrailingSlashes } from './core/paths.ts';
export {
  chartPinName,
  type PinKind,
  type PinRequest,
  type PinSource,
  pinnedPath,
  publicUrl,
  type RemoteChart,
} from './core/pins.ts';
export { type PollReport, pause, pollUntil, secondsOn } from './core/poll-until.ts';
export { getInventoryFolder, getPins, getProject } from './core/project.ts';
export { listSelectedHosts, runState } from './core/run.ts';
export { composedSecret, protectUrlCredentials } from './core/secret.ts';
export { bundleMetadataName, checkFormatVersion, formatVersions } from './core/stored-format.ts';
export { closest, didYouMean } from './core/suggest.ts';
export { decodeForRewrite, decodeText, lineAt, requireText } from './core/text.ts';
export { hasUrlCredentials, hasUrlSecret, parseUrlCredentials, withoutCredentials } from './core/url-credentials.ts';
export { compareVersions, isAtLeast, minorVersion, parseVersion } from './core/version.ts';
export { isAccepted, warn } from './core/warning.ts';
export { parseYamlDocument } from './core/yaml.ts';
export { findYamlCharacter } from './core/yaml-characters.ts';
export { outUnlessLost } from './engine/ensure-steps/lost-command.ts';
export { type BoundStep, listPendingDownloads, withSingleReads } from './engine/pending-downloads.ts';
export { hasRolePlanned, hasRunChanged } from './engine/role-changes.ts';
export { failedRollbackError, rolledBackError } from './engine/rollback/errors.ts';
export { createCluster, withoutLeavingHosts } from './inventory/cluster.ts';
export { freeFormValues, maskedIfFromEnv } from './inventory/free-form.ts';
export { varsJsonSchema } from './inventory/json-schema.ts';
export { parseOverrides } from './inventory/overrides.ts';
export { abbreviateNames } from './inventory/problems.ts';
export { keysAt, schemasAt } from './inventory/schema-paths.ts';
export { unlessUndecrypted } from './inventory/unknown-vars.ts';
export { localFile } from './local/sources.ts';
export { withDecidedVars } from './play/decided-vars.ts';
export { type FinishedRun } from './play/play.ts';
export { renderSecretTemplate, renderTemplate } from './play/template.ts';
export { collapseHostRanges } from './report/host-names.ts';
export { oneLine } from './report/printable.ts';
export { table } from './report/table.ts';
export type { RunProgress } from './resources/contract.ts';
export { type Download, declareDownload } from './resources/downloads.ts';
export { oldestSupportedRelease } from './resources/facts/os.ts';
export { defineFetchUrl, useProxyOfCurl } from './resources/fetch-url.ts';
export { type ArchiveOptions, archiveReceipts, programArchive } from './resources/files/archive.ts';
export { mirroredDownload, programDownload } from './resources/files/download.ts';
export { rootDirectory, rootFile } from './resources/files/ownership.ts';
export { isPublicMode } from './resources/files/privacy.ts';
export { noStagedFiles, stagedPath } from './resources/files/staged-downloads.ts';
export type { StartCommand } from './resources/files/start-check.ts';
export { hasHeader } from './resources/files/takeover.ts';
export { findingsOf, withFindings } from './resources/findings.ts';
export { defaultZone, firewalldIsStarted } from './resources/firewall/programs.ts';
export { backupDir, discardBackups, restoreFiles } from './resources/handlers/rollback.ts';
export { imageName, manifestKinds, pullImages } from './resources/image.ts';
export type { NeededWorkload } from './resources/needs.ts';
export { checkOfferedVersion } from './resources/packages/offered-version.ts';
export { findMismatchedVersion } from './resources/packages/package.ts';
export { withoutUpdateHooks } from './resources/packages/package-plan.ts';
export { findPackage } from './resources/packages/package-probe.ts';
export { useProxyExceptions } from './resources/packages/proxy-exceptions.ts';
export { repositoryCheck } from './resources/packages/repo-check.ts';
export { aptConflictsScript, dnfConflictsScript, repoConflictError } from './resources/packages/repo-conflicts.ts';
export { stagedPackages } from './resources/packages/staged-packages.ts';
export {
  listUpdateChanges,
  type PendingUpdates,
  pendingUpdatesProbe,
  updatesDownloaded,
  updatesInstalled,
} from './resources/packages/updates.ts';
export { planned, type Summary, withinSummary } from './resources/planned.ts';
export { describeUncheckedSources, uncheckedSourcesId } from './resources/provisional-notes.ts';
export { withQuery } from './resources/query.ts';
export { roleRecord, roleRecordsDir, withoutEntries } from './resources/records/role-record.ts';
export type { RecordEntry } from './resources/records/store.ts';
export { undoRecord } from './resources/records/undo-record.ts';
export { changesSettings, type SettingChange } from './resources/rollback/settings.ts';
export { rollbackDir } from './resources/rollback/store.ts';
export { nothingToUndo, undoneBy } from './resources/rollback/undo.ts';
export { serviceWithReload } from './resources/services/service.ts';
export { startedAfter } from './resources/services/service-probe.ts';
export {
  type RebootState,
  readBoot,
  readBootTime,
  rebootRequired,
  rpmRebootPackages,
  slowRebootFix,
} from './resources/system/reboot.ts';
export {
  type FileSetting,
  findLaterSettings,
  printSysctlFiles,
} from './resources/system/sysctl-overrides.ts';
export { sameSysctl, sysctlKey, sysctlPath } from './resources/system/sysctl-values.ts';
export { listPersistedKeys, sysctlsWithoutLeftoverNote } from './resources/system/sysctls.ts';
export { unreachableFailures } from './resources/transfers/failures.ts';
export { hostNetworks } from './schema/networks.ts';
export { checkDedicatedDirectory } from './schema/system-directories.ts';
export { batchable, splitOutput } from './script/batch.ts';
export { poll } from './script/poll.ts';
export { named, sections } from './script/sections.ts';
export { type ProbeBatch } from './script/sh.ts';
export { shellFile } from './script/shell-file.ts';
export { listingTimeout, probeSeconds, probeTimeout, timeoutExitCode } from './script/timeout.ts';
export { readEncrypted, writeEncrypted } from './secrets/encrypted-file.ts';
export { splitIntoBatches } from './select/batches.ts';
