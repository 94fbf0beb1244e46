import type { Session } from '../connection/session.ts';
import { unreachable } from '../core/errors.ts';
import type { ConnectedHost } from '../engine/host-pool.ts';
import type { HostView } from '../inventory/types.ts';
import type { CommandResult } from '../resources/contract.ts';
import type { Facts, OsFamily } from '../resources/facts/facts.ts';
import { queryOf } from '../resources/query.ts';
import { publishScripts } from '../script/sent-scripts.ts';
import type { Script } from '../script/sh.ts';
import { asWritten } from '../script/stop-on-failure.ts';
import { fakeFacts } from './hosts.ts';

/** Scripted output for hosts that execute nothing. */
export interface FakeResponses {
  /**
   * Returns the output of a probe or `read`, or undefined if the host is unreachable. It is also called with an empty
   * script on connecting.
   */
  readonly answer: (host: string, script: string) => string | undefined;
  /** Returns the output of a script that an apply runs, by default nothing. Throw to make the script fail. */
  readonly reply?: (host: string, script: string) => string;
  /** Returns overrides for the facts of a typical Debian host. */
  readonly facts?: (host: string) => Partial<Facts>;
}

/** Stands in for the shell of one host. */
export interface Responder {
  readonly family: OsFamily;
  readonly isReachable: boolean;
  /** Returns undefined if the host has become unreachable. */
  probe(script: Script): string | undefined;
  write(script: Script): string;
}

const scriptedResponder = (host: string, { answer, reply }: FakeResponses): Responder => ({
  family: 'debian',
  isReachable: answer(host, '') !== undefined,
  probe: ({ text }) => answer(host, text),
  write: ({ text }) => reply?.(host, asWritten(text)) ?? '',
});

export const openFakeHost = (view: HostView, responses: FakeResponses): ConnectedHost =>
  connectTo(view, scriptedResponder(view.name, responses), responses.facts?.(view.name));

export function connectTo(view: HostView, responder: Responder, facts?: Partial<Facts>): ConnectedHost {
  if (!responder.isReachable) throw unreachableError(view.name);
  const host = { ...view, ssh: {}, become: { method: 'none' as const }, local: false };
  return { host, session: createFakeSession(view.name, responder), facts: fakeFacts(view, responder.family, facts) };
}

function createFakeSession(host: string, responder: Responder): Session {
  const runProbe = (script: Script): CommandResult => {
    const output = responder.probe(script);
    if (output === undefined) throw unreachableError(host);
    return toResult(output);
  };

  let trips = 0;
  return {
    host,
    get trips() {
      return trips;
    },
    async run(scripts, { repeatable = false, stdin } = {}) {
      trips += 1;
      publishScripts({ to: 'fake', scripts: scripts.map(({ text }) => text), stdin });
      // In a request that is not repeatable, the first script writes and the rest are probes.
      return scripts.map((script, i) => {
        if (queryOf(script)?.kind === 'rollback') return toResult('');
        const isProbe = repeatable || i > 0 || queryOf(script)?.kind === 'firewall';
        return isProbe ? runProbe(script) : toResult(responder.write(script));
      });
    },
    upload: () => Promise.resolve(),
    lock: () => Promise.resolve(),
    interrupt: () => Promise.resolve(),
    close: () => Promise.resolve(),
  };
}

const unreachableError = (host: string): Error => unreachable(`${host} is unreachable`);

const toResult = (text: string): CommandResult => ({
  code: 0,
  stdout: Buffer.from(text),
  stderr: Buffer.alloc(0),
  ms: 1,
});
