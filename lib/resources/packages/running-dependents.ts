// Keeps `pkgAbsent` from removing, as a dependent, a service that somebody has installed and that is in use.

import { fault, refuseFault } from '../../core/faults.ts';
import { sh } from '../../script/sh.ts';
import { shellFile } from '../../script/shell-file.ts';
import type { ExplainContext, Reader } from '../contract.ts';
import { nonEmptyLines } from '../parse.ts';
import { packageProbe, readProbe } from './package-probe.ts';

const defineRunning = shellFile(new URL('./running-dependents.sh', import.meta.url));

/** @throws Refused if one of the `dependents` was installed manually and has a running service, unless that is accepted */
export async function refuseRunningDependents(
  host: Reader,
  action: string,
  dependents: readonly string[],
  run: ExplainContext | undefined,
): Promise<void> {
  const probe = packageProbe({ names: dependents, marks: true, plan: { name: 'marks', script: sh`:` } });
  const { manager, automatic = [] } = await readProbe(host, probe);
  const manual = dependents.filter((name) => !automatic.includes(name));
  if (manual.length === 0) return;

  const script = sh`${defineRunning()}
print_running ${manager} ${manual} 2>/dev/null`;
  const { stdout } = await host.run(script, { what: 'list the running services', reprobe: false });
  const running = nonEmptyLines(stdout.toString())
    .map((row) => row.split(' '))
    .filter(([, unit = '']) => !mayBeStoppedFirst(unit, run));
  if (running.length === 0) return;

  const names = [...new Set(running.map(([name]) => name))].join(', ');
  const units = [...new Set(running.map(([, unit]) => unit))].join(', ');
  const refusal = refuseFault(
    fault('package-removed', {
      message: `${action} also removes ${names}, and thereby ends ${units}`,
      fix: `add ${names} to the list, or leave the package installed`,
    }),
  );
  if (refusal !== undefined) throw refusal;
}

/** `--check` has only listed the earlier changes. */
const mayBeStoppedFirst = (unit: string, run: ExplainContext | undefined): boolean =>
  run?.check === true && run.earlier.some(({ kind, id }) => kind === 'service' && [id, `${id}.service`].includes(unit));
