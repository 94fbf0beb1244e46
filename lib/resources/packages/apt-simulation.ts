import { lines, type Script, sh } from '../../script/sh.ts';
import type { CommandResult, Reader } from '../contract.ts';
import { hasUnfinishedDpkgRun, type RemovalCheck } from './apt.ts';
import { installArguments, upgradeArguments } from './apt-arguments.ts';
import { buildSpecs, listProviders, listVersions } from './apt-versions.ts';
import { packageToolError } from './package-errors.ts';
import type { PackageOptions } from './package-manager.ts';
import {
  describeRemovals,
  type PlannedPackage,
  parsePlan,
  refreshTemporaryLists,
  simulateApt,
} from './package-plan.ts';
import { checkRemovals } from './removals.ts';
import type { Simulation } from './simulation.ts';

/** The exit code if apt cannot tell what the real command will do, because that repairs or refreshes first. */
const unknownCode = 66;
const aptErrorCode = 100;

/** Runs a script that takes no lock, so its `tool` does not wait. */
function ask(host: Reader, script: Script, isFresh: boolean, exclude: readonly string[] = []): Promise<CommandResult> {
  const lists = isFresh ? sh`${refreshTemporaryLists(exclude)} || exit ${unknownCode}` : sh`conf=/dev/null`;
  const guarded = sh`if ${hasUnfinishedDpkgRun}; then exit ${unknownCode}; fi
${lists}
${script}`;
  return host.run(guarded, { what: 'apt-get --simulate', okCodes: [0, unknownCode, aptErrorCode] });
}

function toPackages(what: string, { code, stdout, stderr }: CommandResult): readonly PlannedPackage[] {
  if (code === aptErrorCode) throw packageToolError(`${what} would fail`, `${stdout.toString()}${stderr.toString()}`);
  return parsePlan(stdout.toString().split('\n')).packages;
}

/** `specs` are names, `NAME=VERSION` or files. */
export const simulateAptSpecs =
  (host: Reader, specs: readonly string[], desired: PackageOptions): Simulation =>
  async (isFresh) => {
    const script = sh`${simulateApt} -c "$conf" ${installArguments(desired)} -- ${specs}`;
    return toPackages(`apt-get install ${specs.join(' ')}`, await ask(host, script, isFresh));
  };

/** The real command has just resolved the transaction, so the simulation need not wait for a repair. */
export const aptRemovalCheck =
  (host: Reader, action: string, desired: PackageOptions): RemovalCheck =>
  async (specs) => {
    const what = 'apt-get --simulate';
    const result = await host.run(sh`${simulateApt} ${installArguments(desired)} -- ${specs}`, {
      what,
      reprobe: false,
    });
    return checkRemovals(host, action, describeRemovals(toPackages(what, result)));
  };

export const simulateAptInstall =
  (host: Reader, names: readonly string[], desired: PackageOptions): Simulation =>
  async (isFresh) => {
    const { version } = desired;
    // Only an error needs the list of versions and providers.
    if (version === undefined && !isFresh) return simulateAptSpecs(host, names, desired)(isFresh);
    const withoutLocks = sh`tool() { shift; "$@"; }; fail() { exit ${unknownCode}; }`;
    const script = lines(withoutLocks, listVersions(names, version), isFresh ? listProviders(names) : sh`:`);
    const { code, stdout } = await ask(host, script, isFresh);
    if (code !== 0) return [];
    const specs = buildSpecs(names, version, stdout.toString());
    return simulateAptSpecs(host, version === undefined ? names : specs, desired)(isFresh);
  };

/** The real command always refreshes first. */
export const simulateAptUpgrade =
  (host: Reader, exclude: readonly string[]): Simulation =>
  async () =>
    toPackages('apt-get upgrade', await ask(host, sh`${simulateApt} -c "$conf" ${upgradeArguments}`, true, exclude));
