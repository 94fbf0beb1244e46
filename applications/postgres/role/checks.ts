// Asks the server about its configuration. A reload reports no error: the server only logs what it has ignored.

import { type AnyResource, precondition, refused, type Script, sh, waitFor } from '../../../lib/index.ts';
import { query } from '../psql.ts';
import { literal, textArray } from '../sql.ts';
import { type Cluster, logFile, parseSettings } from './cluster.ts';
import { settingsPaths } from './files.ts';
import { printRows, printTlsError, selectTlsSettings } from './tls.ts';
import type { PostgresVars } from './vars.ts';

type Settings = PostgresVars['settings'];

const ask = ({ name }: Cluster, sql: string): Script => query({ PGCLUSTER: name }, sql);

/** The first word tells these rows from the warnings of a login. */
const asProblems = (select: string): string => `SELECT 'problem ' || text FROM (${select}) problems (text);`;

const failOnProblems = (print: Script): Script => sh`problems=$(${print})
[ -z "$problems" ] || { printf '%s\n' "$problems" >&2; exit 1; }`;

/** The query selects a line for each problem. */
const failOnRows = (cluster: Cluster, select: string): Script =>
  sh`rows=$(${ask(cluster, asProblems(select))}) || { printf '%s\n' "$rows" >&2; exit 1; }
${failOnProblems(printRows('problem'))}`;

const selectRuleErrors = `SELECT format('pg_hba.conf, line %s: %s', line_number, error) FROM pg_hba_file_rules WHERE error IS NOT NULL`;

const notRead = "the server does not read konverge's file, because postgresql.conf lacks include_dir = 'conf.d'";

export const settingsFix =
  'correct the setting or rule, remove what overrides it, or restart the server if it needs that';

/** Selects the name of each of these settings that is not in force, and the reason. */
export const selectSettingProblems = (names: readonly string[]): string => `SELECT name, problem FROM (
  SELECT declared.name, CASE
    WHEN own.name IS NULL THEN ${literal(notRead)}
    WHEN last.setting <> own.setting THEN 'overridden by ' || last.sourcefile
    WHEN source = 'command line' AND own.setting NOT IN (s.setting, current_setting(s.name)) THEN 'overridden by the command line'
    WHEN source = 'global' AND own.setting NOT IN (s.setting, current_setting(s.name)) THEN 'overridden by ALTER ROLE ALL'
    WHEN own.error IS NOT NULL THEN own.error || CASE context WHEN 'postmaster' THEN ' without a restart' ELSE '' END END AS problem
  FROM unnest(${textArray(names)}) declared (name)
  LEFT JOIN pg_settings s ON lower(s.name) = lower(declared.name)
  LEFT JOIN pg_file_settings own ON own.name = declared.name AND own.sourcefile ~ '/konverge(-restart)?[.]conf$'
  LEFT JOIN (SELECT DISTINCT ON (lower(name)) * FROM pg_file_settings ORDER BY lower(name), seqno DESC) last
    ON lower(last.name) = lower(declared.name)) settings WHERE problem IS NOT NULL`;

const describeSettingProblems = (settings: Settings): string =>
  `SELECT name || ': ' || problem FROM (${selectSettingProblems(Object.keys(settings))}) found`;

/**
 * An invalid rule or key keeps a server from starting, and a file that it does not read is no reason to restart it. The
 * same restart or reload may be about to turn `ssl` on. A server that is down shows its faults when it starts.
 */
export function validateFiles(cluster: Cluster, settings: Settings): Script {
  const select = `${selectRuleErrors} AND error NOT LIKE 'hostssl %'
UNION ALL ${describeSettingProblems(settings)} WHERE problem = ${literal(notRead)}`;

  return sh`${parseSettings(cluster)} || exit
rows=$(${ask(cluster, `${asProblems(select)}\n${selectTlsSettings}`)}) || rows=
${failOnProblems(sh`${printRows('problem')}; ${printTlsError(cluster)}`)}`;
}

/** ALTER SYSTEM overrides every configuration file. */
export function noOverrides(cluster: Cluster, settings: Settings): AnyResource {
  const declared = Object.entries(settings).map(([name, value]) => `(${literal(name)}, ${literal(String(value))})`);
  const sql = `SELECT name FROM pg_file_settings JOIN (VALUES ${declared.join(', ')}) declared (key, value)
ON lower(key) = lower(name) WHERE sourcefile LIKE '%/postgresql.auto.conf' AND setting <> value`;

  return precondition('postgresSettings', cluster.name, {
    probe: {
      script: sh`rows=$(${ask(cluster, asProblems(sql))}); ${printRows('problem')}`,
      parse: (out) => out.toString().match(/^[\w.]+$/gm) ?? [],
    },
    refuse(names) {
      if (names.length === 0) return undefined;
      const fix = `run ${names.map((name) => `ALTER SYSTEM RESET ${name};`).join(' ')} or declare the same value`;
      return refused(`ALTER SYSTEM has overridden ${names.join(', ')}`, { fix });
    },
  });
}

/** Passes only once the server has read the current files, which one that ignored a reload has not. */
export function hasLoadedFiles(cluster: Cluster, rulesFile: string): ReturnType<typeof waitFor> {
  const paths = [...Object.values(settingsPaths(cluster)), rulesFile];
  const sql = `SELECT format('%s is not loaded yet', path) FROM unnest(${textArray(paths)}) path, pg_stat_file(path, true)
WHERE modification > pg_conf_load_time() AND modification <= now()`;

  return waitFor('PostgreSQL has loaded its configuration', {
    until: failOnRows(cluster, sql),
    seconds: 120,
    fix: `read ${logFile(cluster)}`,
  });
}

export const hasAcceptedFiles = (cluster: Cluster, settings: Settings): AnyResource =>
  waitFor('PostgreSQL has accepted the settings and rules', {
    until: failOnRows(cluster, `${describeSettingProblems(settings)} UNION ALL ${selectRuleErrors}`),
    seconds: 5,
    fix: settingsFix,
  });
