// Asks the server, and its program, about the declared settings.

import { type Probe, type Script, sh } from '../../../lib/index.ts';
import { type MysqlServerOptions, type NoAnswer, notInstalled, parseAnswer, queryScript } from '../server.ts';
import { printHelp, printOptions, rejectedValue, settingsPath, unit } from './installation.ts';
import { listLines, nameOf, type Setting } from './settings.ts';
import { parseVariables, type Variables, variablesQuery } from './variables.ts';

type Values = ReadonlyMap<string, string>;

export interface Observation {
  /** The settings in the role's file. */
  readonly lines: readonly string[];
  /** The last argument that the option files give each setting. */
  readonly options: Values;
  /** The values that a start would take from the option files. */
  readonly atStart: Values;
  /** The values that a start would have if the declared settings came last. */
  readonly parsed: Values;
  /** The other option files, and their lines that name a declared setting. */
  readonly mentions: readonly { readonly place: string; readonly name: string }[];
  /** The IPv4 addresses and ports that listen in the server's network, as /proc/net/tcp spells them. */
  readonly listening: readonly string[];
  /** It is empty if the server gives no answer. */
  readonly variables: Variables;
  /** Each installed plugin, as `NAME=LIBRARY`. */
  readonly plugins: readonly string[];
  readonly noAnswer: NoAnswer | undefined;
}

const separator = '\n#\tnext part\n';

export function observationProbe(settings: readonly Setting[], server: MysqlServerOptions): Probe<Observation> {
  // Other options may hold a password.
  const names = `(loose[-_]|skip[-_])?(${settings.map(({ name }) => name.replaceAll('_', '[-_]')).join('|')})`;
  // In place of a value that a plugin rejects, the table would have the default.
  const tableOf = (args: readonly string[]): Script =>
    sh`${printHelp(args)} 2>&1 | sed -n -e ${`/${rejectedValue}/q`} -e '/^------/,/^$/p' | grep -iE ${`^${names}( |$)`}`;
  const parts = [
    sh`cat ${settingsPath} 2>/dev/null`,
    sh`${printOptions} | grep -iE ${`^--${names}(=|$)`} | cut -c 3-`,
    tableOf([]),
    tableOf(settings.map(({ argument }) => `--${argument}`)),
    sh`find /etc/mysql /etc/my.cnf -type f -name '*.cnf' ! -path ${settingsPath} -exec grep -HinE ${`^[[:space:]]*${names}[[:space:]]*(=|$)`} {} + 2>/dev/null`,
    sh`awk '$4 == "0A" { print $2 }' "/proc/$(systemctl show --value -p MainPID ${unit})/net/tcp" 2>/dev/null`,
    queryScript(server, {
      variables: variablesQuery(settings),
      plugins: 'SELECT name, dl FROM mysql.plugin ORDER BY name',
    }),
  ];

  return {
    script: parts.reduce((script, part) => sh`${script}; printf %s ${separator}; ${part}`),
    parse: parseObservation,
    assumed: parseObservation(Buffer.from(separator.repeat(parts.length - 1) + notInstalled)),
  };
}

function parseObservation(out: Buffer): Observation {
  const [file = '', options = '', atStart = '', parsed = '', mentions = '', listening = '', answer = ''] = out
    .toString()
    .split(separator);
  const toValues = (table: string): Values =>
    new Map(listLines(table).map((row) => [nameOf(row), row.replace(/^\S+ *(\(No default value\))?/, '')]));
  const server = parseAnswer(Buffer.from(answer));

  return {
    lines: listLines(file),
    listening: listLines(listening),
    options: new Map(listLines(options).map((argument) => [nameOf(argument), argument])),
    atStart: toValues(atStart),
    parsed: toValues(parsed),
    mentions: [...mentions.matchAll(/^(.+?:\d+):\s*(.*)$/gm)].map(([, place = '', line = '']) => ({
      place,
      name: nameOf(line),
    })),
    ...('said' in server
      ? { variables: new Map(), plugins: [], noAnswer: server }
      : {
          variables: parseVariables(server),
          plugins: server.rows('plugins').map((row) => row.join('=')),
          noAnswer: undefined,
        }),
  };
}
