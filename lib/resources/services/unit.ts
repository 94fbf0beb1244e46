import { badInput, commandFailed, refused } from '../../core/errors.ts';
import { type Script, sh } from '../../script/sh.ts';
import type { Change, Probe, Resource, Writer } from '../contract.ts';
import { file } from '../files/file.ts';
import type { FileState } from '../files/path-probe.ts';
import { applyFile, pickRestartTrigger, probeWithFile } from '../files/with-file.ts';

export interface UnitOptions {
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
 */
export function unit(name: string, { content, dropIn }: UnitOptions): Resource<UnitState> {
  checkName(name, dropIn);
  const dir = '/etc/systemd/system';
  const path = dropIn === undefined ? `${dir}/${name}` : `${dir}/${name}.d/${dropIn}.conf`;
  const unitFile = file(path, { content });
  // The mask occupies the path of the unit file, so the file is absent after unmasking.
  const unmaskedFile = ({ file: current, masked }: UnitState): FileState =>
    masked && dropIn === undefined ? { type: 'absent' } : current;
  return {
    kind: 'unit',
    id: dropIn === undefined ? name : `${name}.d/${dropIn}.conf`,
    probe: unitProbe(name, unitFile),
    diff(state, prior) {
      const fileChanges = unitFile.diff(unmaskedFile(state), prior);
      if (state.masked) return [{ path: 'unmask' }, ...fileChanges];
      return [...fileChanges, ...reloadChanges(fileChanges, state, dropIn)];
    },
    async apply(host, state, prior) {
      if (state.masked) await host.run(unmask(name), { what: `systemctl unmask ${name}` });
      await applyFile(host, unitFile, unmaskedFile(state), prior);
      await loadUnit(host, name, path, dropIn === undefined && state.load === 'not-found');
    },
    ...pickRestartTrigger(unitFile),
  };
}

function checkName(name: string, dropIn: string | undefined): void {
  const types = 'service|socket|timer|mount|automount|path|slice|target|swap';
  if (!new RegExp(`^[A-Za-z0-9][A-Za-z0-9:_.@\\\\-]*\\.(${types})$`).test(name)) {
    throw badInput(`${name} is not a full systemd unit name`, { fix: 'include the type, as in containerd.service' });
  }
  if (dropIn !== undefined && !/^[A-Za-z0-9][A-Za-z0-9_.-]*$/.test(dropIn)) {
    throw badInput(`${dropIn} is not a valid drop-in name`, { fix: 'use a name such as limits, without .conf' });
  }
}

function unitProbe(name: string, unitFile: Resource<FileState>): Probe<UnitState> {
  const maskPaths = ['/etc', '/run'].map((dir) => `${dir}/systemd/system/${name}`);
  const loadStateScript = sh`
for path in ${maskPaths}; do if [ -e "$path" ] && [ ! -s "$path" ]; then echo masked; fi; done
systemctl show -p LoadState,NeedDaemonReload -- ${name}`;
  const probe = probeWithFile(unitFile, loadStateScript);
  return {
    script: probe.script,
    parse(out) {
      const { file: state, extra } = probe.parse(out);
      const load = extra.find((line) => line.startsWith('LoadState='))?.slice('LoadState='.length) ?? '';
      return { file: state, load, outdated: extra.includes('NeedDaemonReload=yes'), masked: extra.includes('masked') };
    },
  };
}

/**
 * Reports a daemon-reload that is pending although the file is up to date, as after an interrupted run or a manual
 * edit.
 */
function reloadChanges(
  fileChanges: readonly Change[],
  state: UnitState,
  dropIn: string | undefined,
): readonly Change[] {
  const unknown = dropIn === undefined && state.load === 'not-found';
  const masked = state.load === 'masked';
  if (fileChanges.length > 0 || !(state.outdated || unknown || masked)) return [];
  const reason = unknown ? 'unit is not loaded' : masked ? 'unit is loaded as masked' : 'loaded unit is outdated';
  return [{ path: `reload systemd (${reason})` }];
}

/** Loads the unit. systemd reads a new unit on first access, which avoids reloading all units and generators. */
async function loadUnit(host: Writer, name: string, path: string, isNew: boolean): Promise<void> {
  const isLoaded = isNew ? sh`[ "$(systemctl show --value -p LoadState -- ${name})" = loaded ]` : sh`false`;
  const script = sh`${isLoaded} || { systemctl daemon-reload && systemctl show -p LoadState,LoadError -- ${name}; }`;
  const output = (await host.run(script, { what: 'systemctl daemon-reload' })).stdout.toString();
  if (/^LoadState=masked$/m.test(output)) throw maskedByPackageError(name);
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

const maskedByPackageError = (name: string): Error =>
  refused(`${name} is masked by its package`, {
    fix: `use the unit that the package provides instead (see systemctl cat ${name} on the host)`,
    touched: true,
  });
