import { badInput, commandFailed, refused } from '../../core/errors.ts';
import { refuseFault } from '../../core/faults.ts';
import { omitUndefined } from '../../core/objects.ts';
import { isSecret } from '../../core/secret.ts';
import { findCurrentLine } from '../../core/stack.ts';
import { warn } from '../../core/warning.ts';
import { lines, type Script, sh } from '../../script/sh.ts';
import type { Change, Probe, Resource, Writer } from '../contract.ts';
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
import { defineStartedSettings, hasStartedSettings, unrestartedFault } from './started-settings.ts';
import { findIgnoredKeys, listUncommonKeys } from './unit-keys.ts';
import { checkUnitName, loadableName, unitFileName, unitPath } from './unit-name.ts';
import { printLoadState } from './unit-probe.ts';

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
    : resource;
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

const withStartedSettings = (name: string, script: Script): Script =>
  hasStartedSettings(name) ? lines(defineStartedSettings(), script) : sh``;

/** Reports a daemon-reload that is pending after an interrupted run or a manual edit. */
function reloadChanges({ load, outdated, isClosed }: UnitState, isNew: boolean): readonly Change[] {
  if (isClosed === true) return [{ path: 'open its new listener' }];
  if (isNew) return [{ path: 'reload systemd (unit is not loaded)' }];
  if (load === 'masked') return [{ path: 'reload systemd (unit is loaded as masked)' }];
  return outdated ? [{ path: 'reload systemd (loaded unit is outdated)' }] : [];
}

interface UnitToLoad {
  readonly name: string;
  readonly path: string;
  readonly isNew: boolean;
  /** Whether its file has just been written. */
  readonly isChanged: boolean;
}

/** Loads the unit. systemd reads a new unit on first access, which avoids reloading all units and generators. */
async function loadUnit(host: Writer, { name, path, isNew, isChanged }: UnitToLoad): Promise<void> {
  const loadable = loadableName(name);
  const isLoaded = isNew ? sh`[ "$(systemctl show --value -p LoadState -- ${loadable})" = loaded ]` : sh`false`;
  const before = isNew ? sh`` : withStartedSettings(name, isChanged ? sh`remember_settings ${name} || exit` : sh``);
  const after = sh`reopen_socket ${name} && forget_unchanged ${name} || exit`;
  // systemd 247 colors its messages even in a pipe.
  const script = sh`${before}
${isLoaded} || { systemctl daemon-reload && systemctl show -p LoadState,LoadError -- ${loadable}; } || exit
${before.text === '' ? sh`` : after}
SYSTEMD_LOG_COLOR=0 systemd-analyze verify --man=no -- ${loadable} 2>&1 | grep -F ${`${path}:`} || :`;
  const output = (await host.run(script, { what: 'systemctl daemon-reload' })).stdout.toString();
  // An invalid value, or a key of a newer systemd, does not keep a unit from loading. Only an apply asks, because that takes long.
  for (const line of output.split('\n').filter((each) => each.startsWith(path) && /ignoring/i.test(each)))
    warn(line, 'unit-setting-ignored');
  if (/^LoadState=masked$/m.test(output)) {
    throw refused(`${name} is masked by its package`, {
      fix: `use the unit that the package provides instead (see systemctl cat ${name} on the host)`,
      touched: true,
    });
  }
  if (!/^LoadState=(bad-setting|error)$/m.test(output)) return;
  throw commandFailed(`systemd cannot load ${name}`, {
    said: output.trim(),
    fix: `correct ${path}; run systemd-analyze verify ${name} on the host to find the line`,
    touched: true,
  });
}

/** Removes both the runtime and the persistent mask. Each command only removes one of them. */
export const unmask = (name: string): Script =>
  sh`systemctl unmask --runtime -- ${name} && systemctl unmask -- ${name}`;
