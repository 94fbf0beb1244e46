import { badInput } from '../../core/errors.ts';
import { refuseFault } from '../../core/faults.ts';
import { omitUndefined } from '../../core/objects.ts';
import { isSecret } from '../../core/secret.ts';
import { findCurrentLine } from '../../core/stack.ts';
import { type Script, sh } from '../../script/sh.ts';
import { allOf, type BatchedWrite, batchableOf, withBatchedWrite } from '../batched-write.ts';
import type { Change, PriorChanges, Probe, Resource } from '../contract.ts';
import { file } from '../files/file.ts';
import { rootFile } from '../files/ownership.ts';
import type { FileState } from '../files/path-probe.ts';
import { secretInPublicFile } from '../files/privacy.ts';
import { applyFile, pickRestartTrigger, probeWithFile } from '../files/with-file.ts';
import { findingsAfter } from '../findings.ts';
import { onlyRootCan } from '../needs-root.ts';
import { notesFrom, type Remark } from '../note-ids.ts';
import { withOwnFaults } from '../own-faults.ts';
import { readFields } from '../parse.ts';
import { type Undoable, undoneBy } from '../rollback/undo.ts';
import { kindWithTraits } from '../traits.ts';
import { describeMissingUnit } from './service-remarks.ts';
import { defineStartedSettings, unrestartedFault } from './started-settings.ts';
import { hasProperties } from './unit-batch.ts';
import { findIgnoredKeys, listUncommonKeys } from './unit-keys.ts';
import { loadUnit } from './unit-load.ts';
import { checkUnitName, loadableName, unitFileName, unitPath } from './unit-name.ts';
import { maskPaths, printLoadState } from './unit-probe.ts';

export interface UnitOptions {
  /** For a file in the role's `templates/` directory, write `template('shop.service.ejs', {})`. */
  readonly content: string;
  /** Writes the drop-in NAME.d/DROPIN.conf instead of the unit file. */
  readonly dropIn?: string;
}

export interface UnitState {
  readonly file: FileState;
  /** LoadState from systemctl(1). */
  readonly load: string;
  /** True if systemd has an older version of the unit or its drop-ins in memory. */
  readonly outdated: boolean;
  /** True if the unit file is a symlink to /dev/null or is empty (see `mask` in systemctl(1)). */
  readonly masked: boolean;
  /** The name with which systemd has answered. */
  readonly id?: string;
  /** Set for a socket that is active. */
  readonly isListening?: boolean;
  /** Set for a socket whose listener a daemon-reload has closed, and that a restart can open. */
  readonly isClosed?: boolean;
  /** The running units that have older settings, each with the names of these. */
  readonly unrestarted?: readonly string[];
  /** The keys that systemd knows for this type of unit, if the file has another. */
  readonly knownKeys?: readonly string[];
}

/**
 * Writes /etc/systemd/system/NAME or a drop-in, and makes systemd load it (systemd.unit(5)). A mask is removed, because
 * systemd loads nothing of a masked unit. To start or restart it, use `service(NAME, { restartOn: [unit] })`.
 * @example
 * ```ts
 * const limits = unit('nginx.service', { dropIn: 'limits', content: '[Service]\nLimitNOFILE=65536\n' });
 * await ensure(limits, service('nginx', { running: true, restartOn: [limits] }));
 * ```
 */
export function unit(name: string, options: UnitOptions): Resource<UnitState> {
  const { content, dropIn } = options;
  checkUnitName(name, dropIn);
  if (content === undefined && 'from' in options) {
    throw badInput(`unit ${name}: from is not an option`, {
      fix: "put the file into the role's templates directory, and write content: template('FILE', {})",
    });
  }

  const path = unitPath(name, dropIn);
  // A private unit file would not help, because systemd shows its settings to every user.
  const secretFix =
    'write the secret with file() and mode 0o600, and name that file in EnvironmentFile= or LoadCredential=';

  const unitFile = file(path, { ...rootFile, content, mode: 0o644 });
  // The mask occupies the path of the unit file, so the file is absent after unmasking.
  const unmaskedFile = ({ file: current, masked }: UnitState): FileState =>
    masked && dropIn === undefined ? { type: 'absent' } : current;
  const isNew = ({ load }: UnitState): boolean => dropIn === undefined && load === 'not-found';
  const keys = typeof content === 'string' ? listUncommonKeys(content) : [];
  const resource: Resource<UnitState> = {
    ...kindWithTraits('unit', { paths: 'write', hasOneContent: true }),
    id: unitFileName(name, dropIn),
    needsRoot: onlyRootCan('write system units'),
    probe: {
      ...unitProbe(name, unitFile, keys),
      // systemd also asks for a daemon-reload after someone else has touched the unit or added a drop-in.
      notifies: (state, prior) =>
        state.load !== 'loaded' || state.masked || unitFile.diff(state.file, prior).length > 0,
      ...notesFrom((state: UnitState) => listRemarks(name, path, state)),
    },
    refuse({ knownKeys = [] }) {
      const ignored = findIgnoredKeys(path, keys, knownKeys);
      return ignored && refuseFault(ignored);
    },
    diff(state, prior) {
      const fileChanges = unitFile.diff(unmaskedFile(state), prior);
      if (state.masked) return [{ path: 'unmask' }, ...fileChanges];
      if (fileChanges.length === 0) return reloadChanges(state, isNew(state));
      return state.isListening === true ? [...fileChanges, reopening] : fileChanges;
    },
    async apply(host, state, prior) {
      if (state.masked) await host.run(unmask(name), { what: `systemctl unmask ${name}` });
      const isChanged = unitFile.diff(unmaskedFile(state), prior).length > 0;
      await applyFile(host, unitFile, unmaskedFile(state), prior);
      await loadUnit(host, { name, path, isNew: isNew(state), isChanged });
    },
    ...pickRestartTrigger(unitFile),
    ...(name.endsWith('.socket') ? undoneWithListener(name) : undoneWithReload),
  };
  return isSecret(content)
    ? withOwnFaults(resource, [{ ...secretInPublicFile(path, secretFix), at: findCurrentLine() }])
    : allowBatching(resource, name, options, unitFile);
}

function allowBatching(
  resource: Resource<UnitState>,
  name: string,
  { dropIn }: UnitOptions,
  unitFile: Resource<FileState>,
): Resource<UnitState> {
  // The reload closes the listener of a changed socket, which must be opened at once.
  if (name.endsWith('.socket')) return resource;

  function describe(state: UnitState, prior: PriorChanges): BatchedWrite<UnitState> | undefined {
    const write = batchableOf(unitFile)?.describe(state.file, prior, []);
    const isChanged = unitFile.diff(state.file, prior).length > 0;
    // The reload of any earlier unit would make one of its own unnecessary.
    if (write === undefined || state.masked || (!isChanged && resource.diff(state, prior).length > 0)) return undefined;

    // A changed drop-in is loaded in the same way in every state of its unit.
    const properties = { LoadState: state.load, ...(!isChanged && { NeedDaemonReload: 'no' }) };
    const isAsProbed = allOf(
      write.isAsProbed,
      isChanged ? write.isAsPrivate : undefined,
      ...maskPaths(name).map((mask) => sh`[ ! -e ${mask} ] || [ -s ${mask} ]`),
      isChanged && dropIn !== undefined ? undefined : hasProperties(loadableName(name), properties),
    );
    return { isAsProbed, isConverged: write.isConverged };
  }
  return withBatchedWrite(resource, { describe });
}

const reopening: Change = { path: 'open its new listener, if that changes', isDetail: true };

/** systemd must load a unit file again once it has been restored. */
export const undoneWithReload = undoneBy(() => ({ load: sh`systemctl daemon-reload` }));

/** A socket that was active gets its previous listener back. */
const undoneWithListener = (name: string): Undoable =>
  undoneBy(() => ({
    snapshot: sh`systemctl is-active -- ${name} || :`,
    load: sh`${defineStartedSettings()}
remember_settings ${name} && systemctl daemon-reload && reopen_socket ${name} || exit
! grep -qx active "$saved/state" || ! systemctl is-failed --quiet -- ${name} || systemctl restart -- ${name}`,
  }));

function listRemarks(name: string, path: string, { load, id, unrestarted = [] }: UnitState): readonly Remark[] {
  // A name such as `user-.slice` stands for all units with that prefix.
  if (load !== 'not-found' || name.includes('-.')) return unrestarted.map(unrestartedFault);

  const message = `${path} has no effect, because there is no unit ${name}`;
  return [describeMissingUnit(id, message, 'correct the name, or install its package')];
}

function unitProbe(name: string, unitFile: Resource<FileState>, keys: readonly string[]): Probe<UnitState> {
  return probeWithFile(unitFile, printLoadState({ name, keys }), (state, output) => {
    const field = readFields(output, '=');
    const unrestarted = findingsAfter('unrestarted', output);
    return {
      file: state,
      load: field('LoadState') ?? '',
      outdated: output.includes('NeedDaemonReload=yes'),
      masked: output.includes('masked'),
      ...omitUndefined({ id: field('Id'), knownKeys: findingsAfter('keys', output)[0]?.split(' ') }),
      ...(name.endsWith('.socket') && field('ActiveState') === 'active' && { isListening: true }),
      ...(findingsAfter('closed', output).length > 0 && { isClosed: true }),
      ...(unrestarted.length > 0 && { unrestarted }),
    };
  });
}

/** Reports a daemon-reload that is pending after an interrupted run or a manual edit. */
function reloadChanges({ load, outdated, isClosed }: UnitState, isNew: boolean): readonly Change[] {
  if (isClosed === true) return [{ path: 'open its new listener' }];
  if (isNew) return [{ path: 'reload systemd (unit is not loaded)' }];
  if (load === 'masked') return [{ path: 'reload systemd (unit is loaded as masked)' }];
  return outdated ? [{ path: 'reload systemd (loaded unit is outdated)' }] : [];
}

/** Removes both the runtime and the persistent mask. Each command only removes one of them. */
export const unmask = (name: string): Script =>
  sh`systemctl unmask --runtime -- ${name} && systemctl unmask -- ${name}`;
