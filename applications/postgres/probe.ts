// The probes of one server share a psql, which takes much longer to start than to answer.

import { randomUUID } from 'node:crypto';
import { batchable, type ProbeBatch, type Script, sh } from '../../lib/index.ts';
import { inDatabase, query } from './psql.ts';
import { addressOf } from './servers.ts';

interface Question {
  /** psql's input. It must be read-only, and must not depend on the state of the session. */
  readonly sql: string;
  /** Set if `sql` connects to this database, and reads only shared catalogs before. Otherwise it starts in `postgres`. */
  readonly database?: string | undefined;
}

const factories = new Map<number | undefined, (question: Question) => Script>();

/** Returns a probe that prints the results or an error, and then a line with `exit` and psql's exit code. */
export function probeScript(port: number | undefined, question: Question): Script {
  const create = factories.getOrInsertComputed(port, () =>
    batchable<Question>(
      ({ sql }) => ask(port, sql),
      (questions) => askAll(port, questions),
    ),
  );
  return create(question);
}

/** Whether the last line of a probe's output reports a failure. */
export const hasFailed = (lines: readonly string[]): boolean => /^exit [1-9]\d*$/.test(lines.at(-1) ?? '');

const ask = (port: number | undefined, sql: string): Script =>
  sh`${query(addressOf(port), sql)}; printf '\nexit %s\n' "$?"`;

/** psql ends at the first error. That question and the later ones get no answer, and are then asked alone. */
function askAll(port: number | undefined, questions: readonly Question[]): ProbeBatch {
  const marker = randomUUID();
  const printMarker = `\\echo ${marker}`;
  // Each change of the database starts a new server process.
  const ordered = [...Map.groupBy(questions, ({ database }) => database).values()].flat();
  const inputs = ordered.map(({ sql, database }) => (database === undefined ? inDatabase('postgres', sql) : sql));

  return {
    script: ask(port, [printMarker, ...inputs.flatMap((input) => [input, printMarker])].join('\n')),
    answers(output) {
      const [, ...parts] = output.toString('latin1').split(`${marker}\n`);
      // Without a session, each probe would get the same error.
      if (parts.length === 0) return questions.map(() => output);

      const answers = new Map(
        parts.slice(0, -1).map((part, i) => [ordered[i], Buffer.from(`${part}\nexit 0\n`, 'latin1')]),
      );
      return questions.map((question) => answers.get(question));
    },
  };
}
