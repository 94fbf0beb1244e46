// What a host has beside the state of a resource, and what can keep that state from having an effect.

import { withParts } from '../script/joined-probes.ts';
import { lines, type Script, sh } from '../script/sh.ts';
import type { Probe } from './contract.ts';
import { pathQueryOf, pathScript } from './files/path-script.ts';
import { probeWithFile } from './files/with-file.ts';
import { notesFrom, type Remark, remarksOf } from './note-ids.ts';
import { nonEmptyLines } from './parse.ts';
import { queryOf, withQuery } from './query.ts';

export interface Findings {
  /** The lines that the script of `withFindings` printed. Missing if there are none. */
  readonly findings?: readonly string[];
}

const start = '--- findings\n';
const end = '--- end of findings\n';

/** The section with which the script of `withFindings` starts, for a batch of such probes. */
export const printFindings = (script: Script): Script => sh`printf %s ${start}; ( ${script}
) 2>/dev/null; printf '\n%s' ${end}`;

/** Returns the output of `printFindings` for a script that prints these lines. */
export const formatFindings = (findings: readonly string[]): string => `${start}${findings.join('\n')}\n${end}`;

/**
 * Adds a read-only script to a probe, and the notes and faults that `describe` derives from its lines. A failure of the script is
 * ignored. The probe keeps its key, and still parses output without findings, such as that of `konverge/testing`.
 * A script that can be batched stays so, and its failure then costs a round trip.
 */
export function withFindings<State extends object | undefined>(
  probe: Probe<State>,
  script: Script,
  describe: (findings: readonly string[], state: State) => readonly Remark[] = () => [],
): Probe<State | (State & Findings)> {
  const section = printFindings(script);
  const extended = prepend(script.kind ? withParts(section, [start, script, `\n${end}`]) : section, probe);
  return {
    ...probe,
    script: extended.script,
    key: probe.key ?? probe.script.text,
    parse(out) {
      const length = out.toString('latin1', 0, start.length) === start ? out.indexOf(`\n${end}`) + 1 : 0;
      const state = extended.parse(length === 0 ? out : out.subarray(length + end.length));
      const findings = nonEmptyLines(out.toString('utf8', start.length, length));
      return state === undefined || findings.length === 0
        ? state
        : { ...state, findings: [...findingsOf(state), ...findings] };
    },
    ...notesFrom((state: State) => [...remarksOf(probe, state), ...describe(findingsOf(state), state)]),
  };
}

export function findingsOf(state: (object & Findings) | undefined): readonly string[] {
  return state?.findings ?? [];
}

/** Returns the rest of each finding that starts with the word. */
export const findingsAfter = (word: string, findings: readonly string[]): readonly string[] =>
  findings.flatMap((finding) => (finding.startsWith(`${word} `) ? finding.slice(word.length + 1) : []));

/** The probe of a path is still combined with others, and `konverge/testing` still knows each probe. */
function prepend<State>(section: Script, probe: Probe<State>): Probe<State> {
  const path = pathQueryOf(probe.script);
  if (path !== undefined && path.before === undefined) return probeWithFile({ probe }, section, (state) => state);
  const before = (rest: Script): Script =>
    section.kind ? withParts(lines(section, rest), [section, rest]) : lines(section, rest);
  const script =
    path?.before === undefined ? before(probe.script) : pathScript({ ...path, before: before(path.before) });
  const query = queryOf(probe.script);
  return query === undefined ? { ...probe, script } : withQuery(query, { ...probe, script });
}
