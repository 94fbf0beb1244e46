// Asks a running server what is in force: its settings, its addresses, its certificate and its rules.

import { isIP } from 'node:net';
import { type Probe, type Script, scaledTimeout, sh, z } from '../../../lib/index.ts';
import { type Admission, selectAdmissionChanges, selectOwnDatabases, usersOfRules } from '../admission.ts';
import { query } from '../psql.ts';
import { textArray } from '../sql.ts';
import { selectSettingProblems } from './checks.ts';
import type { Cluster } from './cluster.ts';
import { earlierRule, selectEarlierRules } from './earlier-rules.ts';
import { settingsPaths } from './files.ts';
import type { Entry } from './rules.ts';
import { printRows, printTlsError, selectTlsSettings, servesOtherCertificate } from './tls.ts';
import type { PostgresVars } from './vars.ts';

export interface Declaration {
  readonly cluster: Cluster;
  readonly settings: PostgresVars['settings'];
  readonly rulesFile: string;
  readonly entries: readonly Entry[];
  /** The host's own addresses, each with the length of its prefix. */
  readonly addresses: readonly string[];
}

const texts = z.array(z.string());

const serverRow = z.object({
  settingProblems: z.array(z.object({ name: z.string(), problem: z.string() })),
  /** The declared settings for which the files have changed since the server has read them. */
  staleSettings: texts,
  hasStaleRules: z.boolean(),
  hasTls: z.boolean(),
  rulesFile: z.string(),
  rules: z.array(earlierRule),
  admissions: texts,
  /** The databases and users that the rules name, but that do not exist. */
  missing: texts,
  /** The pairs of the rules for which a database that konverge has not created lacks CONNECT. */
  closed: z.array(z.object({ database: z.string(), user: z.string() })),
});

export interface Observation extends z.infer<typeof serverRow> {
  /** The lines of konverge's files of settings. */
  readonly written: readonly string[];
  readonly hasInclude: boolean;
  /** The addresses of its TCP sockets. Undefined if the host cannot tell. */
  readonly listening: readonly string[] | undefined;
  /** The addresses of the names in `listen_addresses`. */
  readonly resolved: readonly (readonly string[])[];
  readonly tlsError: string | undefined;
  readonly hasStaleCertificate: boolean;
  readonly warnings: readonly string[];
}

const selectPairs = (entries: readonly Entry[]): string =>
  `SELECT DISTINCT * FROM unnest(${textArray(entries.map(({ database }) => database))}, ${textArray(entries.map(({ user }) => user))})`;

export const admissionOf = ({ entries }: Declaration): Admission => ({ wanted: usersOfRules(selectPairs(entries)) });

/** A reload changes nothing while a file has a syntax error. No entry counts as applied then. */
const selectServer = (declaration: Declaration): string => {
  const names = Object.keys(declaration.settings);
  return `WITH pair (database, name) AS (${selectPairs(declaration.entries)})
SELECT jsonb_build_object(
  'settingProblems', ARRAY(SELECT to_jsonb(p) FROM (${selectSettingProblems(names)}) p),
  'staleSettings', ARRAY(SELECT s.name FROM pg_settings s JOIN pg_file_settings f ON lower(f.name) = lower(s.name) AND applied
    WHERE lower(s.name) = ANY (${textArray(names.map((name) => name.toLowerCase()))}) AND context <> 'postmaster'
      AND source IN ('default', 'configuration file') AND s.sourcefile IS DISTINCT FROM f.sourcefile ORDER BY 1),
  'hasStaleRules', EXISTS (TABLE pair) AND EXISTS (SELECT FROM pg_file_settings WHERE applied) AND EXISTS (
    SELECT FROM pg_stat_file(current_setting('hba_file')) WHERE modification > pg_conf_load_time() AND modification <= now()),
  'hasTls', current_setting('ssl')::bool,
  'rulesFile', current_setting('hba_file'),
  'rules', ARRAY(${selectEarlierRules}),
  'admissions', CASE WHEN pg_is_in_recovery() THEN '{}' ELSE ARRAY(${selectAdmissionChanges(admissionOf(declaration))}) END,
  'missing', ARRAY(SELECT database FROM pair WHERE database NOT IN (SELECT datname FROM pg_database)
    UNION SELECT name FROM pair WHERE name NOT IN (SELECT rolname FROM pg_roles)),
  'closed', ARRAY(SELECT jsonb_build_object('database', datname, 'user', rolname)
    FROM pair JOIN pg_database d ON datname = database JOIN pg_roles r ON rolname = name
    WHERE database <> 'replication' AND rolcanlogin AND NOT has_database_privilege(r.oid, d.oid, 'CONNECT')
      AND d.oid NOT IN (SELECT oid FROM (${selectOwnDatabases}) own)));
SELECT 'port ' || current_setting('port');`;
};

/** Returns the entries of `listen_addresses`, or undefined if it is not declared. */
export function listListenAddresses(settings: PostgresVars['settings']): readonly string[] | undefined {
  const value = Object.entries(settings).find(([name]) => name.toLowerCase() === 'listen_addresses')?.[1];
  return value === undefined ? undefined : (String(value).match(/[^\s,"]+/g) ?? []);
}

/** Prints each address, and sets `$socket`. Another program may have the same port at another address. */
const printSockets = sh`socket=
if sockets=$(ss -Hltne "sport = :$(${printRows('port')})" 2>/dev/null); then
  sockets=$(printf '%s\n' "$sockets" | grep " uid:$(id -u postgres) " | awk '{ print $4 }')
  echo sockets $sockets
  socket=$(echo "$sockets" | sed -e 's/^0[.]0[.]0[.]0:/127.0.0.1:/' -e 's/^[[]::]/[::1]/' -e q)
fi`;

/** The exit code of psql. With any other, the server is missing or down. */
const sqlErrorCode = 3;

function observe(declaration: Declaration): Script {
  const { cluster, settings } = declaration;
  const names = (listListenAddresses(settings) ?? []).filter((name) => name !== '*' && isIP(name) === 0);

  return sh`rows=$(${query({ PGCLUSTER: cluster.name }, `${selectServer(declaration)}\n${selectTlsSettings}`)}) || {
  [ $? != ${sqlErrorCode} ] || printf '%s\n' "$rows" | sed 's/^/error /'
  exit 0
}
printf '%s\n' "$rows" | grep -av -e '^tls-' -e '^port ' | sed 's/^[^{]/warning &/'
cat ${Object.values(settingsPaths(cluster))} 2>/dev/null | sed 's/^/written /'
! grep -qi '^[[:space:]]*include' ${`${cluster.directory}/postgresql.conf`} || echo include
${printSockets}
set -- ${names}
for name; do echo resolved "$name" $(timeout ${scaledTimeout(5)} getent ahosts "$name" | awk '{ print $1 }'); done
{ ${printTlsError(cluster)}; } | sed 's/^/tls-error /'
! ${servesOtherCertificate} || echo stale-certificate`;
}

/** `error` is empty if the server gives no answer. */
function parseObservation(out: Buffer): Observation | { readonly error: string } {
  const lines = out.toString().split('\n');
  const after = (word: string): readonly string[] =>
    lines.filter((line) => `${line} `.startsWith(`${word} `)).map((line) => line.slice(word.length + 1));

  const row = lines.find((line) => line.startsWith('{"'));
  if (row === undefined) return { error: after('error').join(' ') };

  const toAddress = (socket: string): string => socket.replaceAll(/^\[|\]?(?:%[^:]*)?:\d+$/g, '');
  const sockets = after('sockets')[0]?.split(' ');
  return {
    ...serverRow.parse(JSON.parse(row)),
    written: after('written'),
    hasInclude: lines.includes('include'),
    listening: sockets?.map(toAddress).filter((address) => isIP(address) !== 0),
    resolved: after('resolved').map((line) => line.split(' ')),
    tlsError: after('tls-error')[0],
    hasStaleCertificate: lines.includes('stale-certificate'),
    warnings: after('warning'),
  };
}

export type ObservedState = ReturnType<typeof parseObservation>;

export const observationProbe = (declaration: Declaration): Probe<ObservedState> => ({
  script: observe(declaration),
  parse: parseObservation,
});
