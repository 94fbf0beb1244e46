// The probes of one server share a client, and the result of each query that several of them have.

import { batchable, type ProbeBatch, type Script } from '../../lib/index.ts';
import { type MysqlServerOptions, type Queries, queryScript } from './server.ts';

const factories = new Map<string, (queries: Queries) => Script>();

/** Like `queryScript`, for queries that may run in any order. */
export function probeScript({ socket, optionFile }: MysqlServerOptions, queries: Queries): Script {
  const options = { ...(socket !== undefined && { socket }), ...(optionFile !== undefined && { optionFile }) };
  const create = factories.getOrInsertComputed(JSON.stringify(options), () =>
    batchable<Queries>(
      (own) => queryScript(options, own),
      (all) => askAll(options, all),
    ),
  );
  return create(queries);
}

/** The client ends at the first error. A probe that then lacks a result is repeated alone. */
function askAll(options: MysqlServerOptions, probes: readonly Queries[]): ProbeBatch {
  const distinct = [...new Set(probes.flatMap((queries) => Object.values(queries)))];

  return {
    script: queryScript(options, Object.fromEntries(distinct.map((query, i) => [`query${i}`, query]))),
    answers(output) {
      const [common = '', ...parts] = output.toString('latin1').split(/^#\t(?:query\d+|end)\n/m);
      // Before the first of their own queries, each probe would get the same error.
      if (parts.length === 0) return probes.map(() => output);

      const results = new Map(parts.slice(0, -1).map((part, i) => [distinct[i], part]));
      return probes.map((queries) => {
        if (!Object.values(queries).every((query) => results.has(query))) return undefined;
        const sections = Object.entries(queries).map(([name, query]) => `#\t${name}\n${results.get(query)}`);
        return Buffer.from(`${common}${sections.join('')}#\tend\n`, 'latin1');
      });
    },
  };
}
