import type { CommandResult } from '../../resources/contract.ts';
import type { Script } from '../../script/sh.ts';
import type { ConnectedHost } from '../host-pool.ts';

/** What the hosts of one run have said. Its clock counts what the run writes: only that makes an answer old. */
export interface ProbeCache {
  /** writes so far, on all hosts together */
  now(): number;
  /** Something is written on these hosts, or has just been. */
  wrote(...hosts: readonly string[]): void;
  isWritten(host: string): boolean;
  /** when each host was last asked for all that its roles ahead want to know */
  readonly foreseen: Map<string, Foreseen>;
  /**
   * One result for each script: the answer of `since` or later, unless the host has been written to. What is not known is
   * asked in one round trip; what somebody else is asking just now is waited for. @throws as `Session.run`
   */
  ask(to: ConnectedHost, scripts: readonly Script[], since: number): Promise<readonly CommandResult[]>;
}

export interface Foreseen {
  /** writes so far, then */
  readonly since: number;
  /** milliseconds, by `performance.now()` */
  readonly at: number;
}

interface Answer {
  readonly at: number;
  readonly result: Promise<CommandResult>;
}

export function createProbeCache(): ProbeCache {
  let writes = 0;
  const written = new Set<string>();
  const hosts = new Map<string, Map<Script, Answer>>();
  // Most questions are the same on all hosts: each is kept once.
  const known = new Map<string, Script>();
  const kept = (script: Script): Script => {
    const first = known.get(script.text) ?? script;
    known.set(first.text, first);
    return first;
  };
  const now = (): number => writes;
  return {
    now,
    wrote(...names) {
      writes += 1;
      for (const name of names) {
        written.add(name);
        hosts.delete(name);
      }
    },
    isWritten: (host) => written.has(host),
    foreseen: new Map(),
    ask(to, scripts, since) {
      const { name } = to.host;
      const answers = hosts.get(name) ?? new Map<Script, Answer>();
      hosts.set(name, answers);
      const questions = scripts.map(kept);
      const isOld = (question: Script): boolean => (answers.get(question)?.at ?? -1) < since;
      askFor(to, [...new Set(questions.filter(isOld))], answers, writes);
      return Promise.all(questions.map((each) => answers.get(each)?.result ?? Promise.reject(new Error('not asked'))));
    },
  };
}

/** Asks all of them in one trip, and notes who answers before any has. */
function askFor(to: ConnectedHost, questions: readonly Script[], answers: Map<Script, Answer>, at: number): void {
  if (questions.length === 0) return;
  const results = to.session.run(questions, { repeatable: true });
  for (const [i, question] of questions.entries()) {
    const result = results.then((all) => toKeep(question, all[i]));
    // Who asked hears of it; who comes later asks again.
    result.catch(() => answers.delete(question));
    answers.set(question, { at, result });
  }
}

const lastTo = new WeakMap<Script, CommandResult>();

/** Most answers too are the same on all hosts, and are kept once. */
function toKeep(question: Script, result: CommandResult | undefined): CommandResult {
  if (result === undefined) throw new Error('the session answered nothing');
  const { code, stdout, stderr } = result;
  const last = lastTo.get(question);
  if (last?.code === code && last.stdout.equals(stdout) && last.stderr.equals(stderr)) return last;
  // A small Buffer is a part of a pool, and would keep all of it.
  const kept = { ...result, stdout: stdout.length === 0 ? stdout : Buffer.alloc(stdout.length, stdout) };
  lastTo.set(question, kept);
  return kept;
}
