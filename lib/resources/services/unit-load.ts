// Makes systemd load a unit file, and reports what it has not accepted.

import { commandFailed, refused } from '../../core/errors.ts';
import { warn } from '../../core/warning.ts';
import { batchable } from '../../script/batch.ts';
import { withSplit } from '../../script/postponed.ts';
import { lines, type Script, sh } from '../../script/sh.ts';
import type { Writer } from '../contract.ts';
import { defineStartedSettings, hasStartedSettings } from './started-settings.ts';
import { daemonReload, reloadGroup } from './unit-batch.ts';
import { loadableName } from './unit-name.ts';

interface UnitToLoad {
  readonly name: string;
  readonly path: string;
  readonly isNew: boolean;
  /** Whether its file has just been written. */
  readonly isChanged: boolean;
}

export async function loadUnit(host: Writer, unit: UnitToLoad): Promise<void> {
  const { name, path, isNew } = unit;
  const script = isNew ? loadNew(unit) : loadAgain(unit);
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

const printLoadError = (name: string): Script => sh`systemctl show -p LoadState,LoadError -- ${loadableName(name)}`;

/** systemd reads a new unit on first access, which avoids reloading all units and generators. */
function loadNew(unit: UnitToLoad): Script {
  const now = sh`[ "$(systemctl show --value -p LoadState -- ${loadableName(unit.name)})" = loaded ] ||
  { ${daemonReload} && ${printLoadError(unit.name)}; } || exit`;
  const verify = printComplaints(unit);
  return withSplit(lines(now, verify), { now, later: [verify] });
}

function loadAgain(unit: UnitToLoad): Script {
  const { name, isChanged } = unit;
  const ifStarted = (script: Script): Script => (hasStartedSettings(name) ? script : sh``);
  const functions = ifStarted(defineStartedSettings());
  const now = lines(functions, isChanged ? ifStarted(sh`remember_settings ${name} || exit`) : sh``, sh`:`);
  const afterReload = lines(
    sh`${printLoadError(name)} || exit`,
    ifStarted(sh`reopen_socket ${name} && forget_unchanged ${name} || exit`),
  );
  const verify = printComplaints(unit);
  return withSplit(lines(now, sh`${daemonReload} || exit`, afterReload, verify), {
    now,
    later: [daemonReload, lines(functions, afterReload), verify],
    group: reloadGroup,
  });
}

/** Prints the lines that name one of the files. systemd 247 colors its messages even in a pipe. */
function verifyUnits(units: readonly UnitToLoad[]): Script {
  const names = [...new Set(units.map(({ name }) => loadableName(name)))];
  const patterns = units.flatMap(({ path }) => ['-e', `${path}:`]);
  return sh`SYSTEMD_LOG_COLOR=0 systemd-analyze verify --man=no -- ${names} 2>&1 | grep -F ${patterns} || :`;
}

/** Most of its time goes into loading the units that every unit depends on. */
const printComplaints = batchable<UnitToLoad>(
  (unit) => verifyUnits([unit]),
  (units) => ({
    script: verifyUnits(units),
    answers(out) {
      const rows = out.toString().split(/(?<=\n)/);
      return units.map(({ path }) => Buffer.from(rows.filter((row) => row.includes(`${path}:`)).join('')));
    },
  }),
);
