// Brings the settings into force, and proves it. The server reads its option files only when it starts.

import { type Diagnostic, type Fault, fault, type Resource, refused, refuseFault } from '../../../lib/index.ts';
import { execute, type MysqlServerOptions } from '../server.ts';
import { settingsPath, unit } from './installation.ts';
import { type Observation, observationProbe } from './observation.ts';
import { nameOf, type Setting } from './settings.ts';
import { hasValue, isDerived, toLiteral, type Variable } from './variables.ts';

const isInForce = (setting: Setting, { variables, parsed }: Observation): boolean =>
  hasValue(setting, variables, parsed.get(setting.name));

/**
 * The server reports no option for some variables that have one, such as `character_set_server`. Its program lists those,
 * but also read-only variables that it rejects as options.
 */
const changesNoStart = ({ name }: Setting, { isReadOnly }: Variable, { atStart, parsed }: Observation): boolean =>
  (!isReadOnly || name === 'log_bin') && parsed.has(name) && atStart.get(name) === parsed.get(name);

/** Only a start shows what a removed setting falls back to. */
export function needsRestart(settings: readonly Setting[], seen: Observation): boolean {
  const isRemoved = (line: string): boolean => !settings.some(({ name }) => name === nameOf(line));
  const canChangeNow = (setting: Setting): boolean => {
    const variable = seen.variables.get(setting.name);
    if (variable === undefined) return false;
    if (variable.isDynamic) return true;
    return isInForce(setting, seen) && (variable.isOption || changesNoStart(setting, variable, seen));
  };
  return seen.lines.some(isRemoved) || settings.some((each) => !seen.lines.includes(each.line) && !canChangeNow(each));
}

interface Difference {
  readonly setting: Setting;
  readonly variable: Variable;
}

/** Lists the settings whose variable has another value. An option such as `plugin_load_add` has none. */
const listDifferences = (settings: readonly Setting[], seen: Observation): readonly Difference[] =>
  settings.flatMap((setting) => {
    const variable = seen.variables.get(setting.name);
    return variable === undefined || isInForce(setting, seen) || isDerived(setting, variable)
      ? []
      : { setting, variable };
  });

/** Changes the dynamic variables. It comes before the file, because the server takes either all values or none. */
export function globalVariables(settings: readonly Setting[], server: MysqlServerOptions): Resource<Observation> {
  const listDynamic = (seen: Observation): readonly Difference[] =>
    listDifferences(settings, seen).filter(({ variable }) => variable.isDynamic);

  return {
    kind: 'mariadbSettings',
    id: server.socket ?? unit,
    probe: {
      ...observationProbe(settings, server),
      faults(seen) {
        // They are for --check, which skips `settingsInForce`, and has neither written the file nor set the variables.
        const written = settings.filter(({ line }) => seen.lines.includes(line));
        const fixed = written.filter(({ name }) => seen.variables.get(name)?.isDynamic !== true);
        return listFaults(written, fixed, seen);
      },
    },
    diff: (seen) =>
      listDynamic(seen).map(({ setting, variable }) => ({
        path: setting.name,
        from: variable.value,
        to: setting.value,
      })),
    async apply(host, seen) {
      const assignments = listDynamic(seen).map(
        ({ setting, variable }) => `GLOBAL ${setting.name} = ${toLiteral(setting, variable)}`,
      );
      // Otherwise, the server replaces a value that is out of range.
      const statements = ["SET SESSION sql_mode = 'STRICT_ALL_TABLES'", `SET ${assignments.join(', ')}`];
      await execute(host, server, statements, 'SET GLOBAL');
    },
  };
}

/** The check of the role's `withRollback`. */
export function settingsInForce(settings: readonly Setting[], server: MysqlServerOptions): Resource<Observation> {
  const id = 'MariaDB has the declared settings';
  const self: Resource<Observation> = {
    kind: 'mariadbCheck',
    id,
    effect: 'wait',
    probe: observationProbe(settings, server),
    diff(seen, prior) {
      const hasPassed = seen.noAnswer === undefined && listFaults(settings, settings, seen).length === 0;
      // `apply` ends without an error only if the faults are accepted.
      return hasPassed || prior.changed(self) ? [] : [{ path: 'wait', to: id }];
    },
    apply(_host, seen) {
      if (seen.noAnswer !== undefined)
        return Promise.reject(refused(`the server gives no answer: ${seen.noAnswer.said}`, { fix: loginFix }));

      const refusal = listFaults(settings, settings, seen).values().map(refuseFault).find(Boolean);
      return refusal === undefined ? Promise.resolve() : Promise.reject(refusal);
    },
  };
  return self;
}

export const loginFix = `set optionFile to a file with the login of an administrator, or read journalctl -u ${unit}`;

function listFaults(inFiles: readonly Setting[], inServer: readonly Setting[], seen: Observation): readonly Fault[] {
  const ofFiles = inFiles.flatMap((setting) => findOverride(setting, seen) ?? []);
  const problems = ofFiles.length > 0 ? ofFiles : listDifferences(inServer, seen).map(describeDifference);
  return problems.map((problem) => fault('mysql-setting-ignored', problem));
}

function findOverride({ name, argument }: Setting, seen: Observation): Diagnostic | undefined {
  const last = seen.options.get(name);
  if (last === undefined)
    return { message: `the server does not read ${settingsPath}`, fix: 'include its directory in /etc/mysql/my.cnf' };

  // An option can have several names and a value several spellings. One such as `plugin_load_add` adds to the earlier ones.
  const isOverridden =
    (seen.parsed.has(name) && seen.atStart.get(name) !== seen.parsed.get(name)) ||
    (seen.variables.get(name)?.type === 'VARCHAR' && last.slice(name.length) !== argument.slice(name.length));
  if (!isOverridden) return undefined;

  const places = seen.mentions.filter((mention) => mention.name === name).map(({ place }) => place);
  return {
    message: `${name}: a later option file overrides it with ${last === argument ? seen.atStart.get(name) : last}`,
    fix: `remove it from ${places.join(' or ') || 'that file, which may have another name for it'}`,
  };
}

function describeDifference({ setting: { name, value }, variable }: Difference): Diagnostic {
  const message = `${name}: the server has ${variable.value || 'no value'}, and not ${value}`;
  if (variable.origin === 'COMMAND-LINE') return { message, fix: `remove it from the command of ${unit}.service` };
  return { message, fix: `declare a value that the server can use; journalctl -u ${unit} may say why it cannot` };
}
