import { badInput, commandFailed, refused } from '../../core/errors.ts';
import { isSecret } from '../../core/secret.ts';
import { findCurrentLine } from '../../core/stack.ts';
import { warn } from '../../core/warning.ts';
import { type Script, sh } from '../../script/sh.ts';
import type { Change, Probe, Resource, Writer } from '../contract.ts';
import { file } from '../files/file.ts';
import type { FileState } from '../files/path-probe.ts';
import { secretInPublicFile } from '../files/privacy.ts';
import { applyFile, pickRestartTrigger, probeWithFile } from '../files/with-file.ts';
import { onlyRootCan } from '../needs-root.ts';
import { type Note, notesFrom, withId } from '../note-ids.ts';
import { readFields } from '../parse.ts';
import { undoneBy } from '../rollback/undo.ts';
import { kindWithTraits } from '../traits.ts';
import { checkUnitName, isTemplate, unitFileName, unitPath } from './unit-name.ts';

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

  const unitFile = file(path, { content, mode: 0o644 });
  // The mask occupies the path of the unit file, so the file is absent after unmasking.
  const unmaskedFile = ({ file: current, masked }: UnitState): FileState =>
    masked && dropIn === undefined ? { type: 'absent' } : current;
  const isNew = ({ load }: UnitState): boolean => dropIn === undefined && load === 'not-found';
  return {
    ...kindWithTraits('unit', { paths: 'write', hasOneContent: true }),
    id: unitFileName(name, dropIn),
    ...(isSecret(content) && { faults: [{ ...secretInPublicFile(path, secretFix), at: findCurrentLine() }] }),
    needsRoot: onlyRootCan('write system units'),
    probe: {
      ...unitProbe(name, unitFile),
      // systemd also asks for a daemon-reload after someone else has touched the unit or added a drop-in.
      notifies: (state, prior) =>
        state.load !== 'loaded' || state.masked || unitFile.diff(state.file, prior).length > 0,
      ...notesFrom((state: UnitState) => listNotes(name, dropIn, state)),
    },
    diff(state, prior) {
      const fileChanges = unitFile.diff(unmaskedFile(state), prior);
      if (state.masked) return [{ path: 'unmask' }, ...fileChanges];
      return fileChanges.length > 0 ? fileChanges : reloadChanges(state, isNew(state));
    },
    async apply(host, state, prior) {
      if (state.masked) await host.run(unmask(name), { what: `systemctl unmask ${name}` });
      await applyFile(host, unitFile, unmaskedFile(state), prior);
      await loadUnit(host, name, path, isNew(state));
    },
    ...pickRestartTrigger(unitFile),
    ...undoneWithReload,
  };
}

/** systemd must load a unit file again once it has been restored. */
export const undoneWithReload = undoneBy(() => ({ load: sh`systemctl daemon-reload` }));

function listNotes(name: string, dropIn: string | undefined, { load }: UnitState): readonly Note[] {
  const path = unitPath(name, dropIn);
  // A name such as `user-.slice` stands for all units with that prefix.
  const isMissing = load === 'not-found' && !name.includes('-.');
  const missing = `${path} has no effect yet, because there is no unit ${name}; correct the name, or install its package first`;
  const doubled = `dropIn gets the suffix .conf, so the file is ${path}; to rename it, leave the suffix out and add unitAbsent('${name}', { dropIn: '${dropIn}' })`;
  return [
    ...withId('unit-missing', isMissing ? [missing] : []),
    ...withId('drop-in-suffix', dropIn?.endsWith('.conf') === true ? [doubled] : []),
  ];
}

/** systemd loads a template only as an instance. A number is valid wherever templates commonly use `%i`. */
const loadableName = (name: string): string => (isTemplate(name) ? name.replace('@', '@1') : name);

function unitProbe(name: string, unitFile: Resource<FileState>): Probe<UnitState> {
  const maskPaths = ['/etc', '/run'].map((dir) => `${dir}/systemd/system/${name}`);
  const loadStateScript = sh`
for path in ${maskPaths}; do if [ -e "$path" ] && [ ! -s "$path" ]; then echo masked; fi; done
systemctl show -p LoadState,NeedDaemonReload -- ${isTemplate(name) ? [loadableName(name), name.replace('@', '@*')] : name}`;
  return probeWithFile(unitFile, loadStateScript, (state, lines) => ({
    file: state,
    load: readFields(lines, '=')('LoadState') ?? '',
    outdated: lines.includes('NeedDaemonReload=yes'),
    masked: lines.includes('masked'),
  }));
}

/** Reports a daemon-reload that is pending after an interrupted run or a manual edit. */
function reloadChanges({ load, outdated }: UnitState, isNew: boolean): readonly Change[] {
  if (isNew) return [{ path: 'reload systemd (unit is not loaded)' }];
  if (load === 'masked') return [{ path: 'reload systemd (unit is loaded as masked)' }];
  return outdated ? [{ path: 'reload systemd (loaded unit is outdated)' }] : [];
}

/** Loads the unit. systemd reads a new unit on first access, which avoids reloading all units and generators. */
async function loadUnit(host: Writer, name: string, path: string, isNew: boolean): Promise<void> {
  const loadable = loadableName(name);
  const isLoaded = isNew ? sh`[ "$(systemctl show --value -p LoadState -- ${loadable})" = loaded ]` : sh`false`;
  // systemd 247 colors its messages even in a pipe.
  const script = sh`${isLoaded} || { systemctl daemon-reload && systemctl show -p LoadState,LoadError -- ${loadable}; } || exit
SYSTEMD_LOG_COLOR=0 systemd-analyze verify --man=no -- ${loadable} 2>&1 | grep -F ${`${path}:`} || :`;
  const output = (await host.run(script, { what: 'systemctl daemon-reload' })).stdout.toString();
  // A misspelled setting such as `Usr=` does not keep a unit from loading. Only an apply asks, because that takes long.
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
