// Asks the server whether a recorded user, database or grant exists.

import { defineSubjectType, lines, type Probe, type Script, type Subject, sh } from '../../lib/index.ts';
import { probeScript } from './probe.ts';
import { type MysqlServerOptions, notInstalled, parseAnswer } from './server.ts';

/** `user`, `host` and `database`, as far as the type has them. */
export type Names = Readonly<Record<string, string | undefined>>;

interface ServerSubject {
  readonly removeAfter: readonly string[];
  /** Returns a query that has a row if the subject exists. */
  readonly select: (names: Names) => string;
}

export function defineServerSubject(type: string, { removeAfter, select }: ServerSubject): void {
  defineSubjectType({
    type,
    removeAfter,
    belongsTo: (subject, other) => other.type === 'mysqlUser' && isGrantOf(subject, other.name),
    exists(subject, declared) {
      const location = locate(subject);
      if (location === undefined) return { script: sh`:`, parse: () => undefined };

      const query = select(location.names);
      const namesakes = declared
        .filter((other) => other.type === type && other.name !== subject.name)
        .flatMap((other) => locate(other) ?? [])
        .filter(({ names }) => select(names) === query);
      return existenceProbe(query, location, namesakes);
    },
  });
}

export const isGrantOf = ({ type, name }: Subject, userId: string): boolean =>
  type === 'mysqlGrant' && name.startsWith(`${userId} on `);

interface Location {
  readonly names: Names;
  readonly options: MysqlServerOptions;
}

const account = String.raw`(?<user>.+)@(?<host>[\w.:%/-]+)`;
const server = '(?: at (?<socket>/.*?))?';
const nameFormats: Readonly<Record<string, RegExp>> = {
  mysqlUser: new RegExp(`^${account}${server}$`, 's'),
  mysqlDatabase: new RegExp(`^(?<database>.+?)${server}$`, 's'),
  mysqlGrant: new RegExp(`^${account}${server} on (?<database>.+)$`, 's'),
};

/** A record of 0.22 has no details. Its name has all of them, except for an option file. */
function locate({ type, name, details, removal = '' }: Subject): Location | undefined {
  const found = details ?? (removal.includes('optionFile') ? undefined : nameFormats[type]?.exec(name)?.groups);
  if (found === undefined) return undefined;

  const { socket, optionFile, ...names } = found;
  return { names, options: { ...(socket && { socket }), ...(optionFile && { optionFile }) } };
}

const separator = '#\tnext server\n';

/** If a namesake is on the same server, the project has only changed how it names that. */
function existenceProbe(query: string, location: Location, namesakes: readonly Location[]): Probe<boolean | undefined> {
  const locations = [location, ...namesakes];
  const ask = ({ options }: Location): Script => probeScript(options, { query });
  return {
    script:
      namesakes.length === 0
        ? ask(location)
        : lines(...locations.map((each) => sh`(${ask(each)}); printf %s ${separator}`)),
    parse(out) {
      const [own, ...others] = out
        .toString()
        .split(separator, locations.length)
        .map((part) => parseAnswer(Buffer.from(part)));
      if (own === undefined) return undefined;
      if ('said' in own) return own.said === notInstalled ? false : undefined;

      if (own.rows('query').length === 0) return false;
      if (others.some((other) => !('said' in other) && other.socket === own.socket)) return false;
      return others.some((other) => 'said' in other) ? undefined : true;
    },
  };
}
