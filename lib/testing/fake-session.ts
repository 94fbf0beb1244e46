import type { Session } from '../connection/session.ts';
import { unreachable } from '../core/errors.ts';
import type { ConnectedHost } from '../engine/host-pool.ts';
import type { HostView } from '../inventory/types.ts';
import type { CommandResult } from '../resources/contract.ts';
import type { Facts } from '../resources/facts/facts.ts';
import type { Script } from '../script/sh.ts';
import { fakeFacts } from './hosts.ts';

/** Hosts that do nothing and say what the test tells them to. */
export interface FakeResponses {
  /**
   * What a host prints when it is asked, by a `read` or by the probe of a resource. The script is empty when it is connected to;
   * undefined = it cannot be reached.
   */
  readonly answer: (host: string, script: string) => string | undefined;
  /** What a host prints when something is done on it; by default nothing. To throw is to let it fail. */
  readonly reply?: (host: string, script: string) => string;
  /** where a host is no ordinary Debian */
  readonly facts?: (host: string) => Partial<Facts>;
}

export function openFakeHost(self: HostView, told: FakeResponses): ConnectedHost {
  if (told.answer(self.name, '') === undefined) throw silent(self.name);
  const host = { ...self, ssh: {}, become: { method: 'none' as const }, local: false };
  return { host, session: toldSession(self.name, told), facts: fakeFacts(self, 'debian', told.facts?.(self.name)) };
}

function toldSession(host: string, { answer, reply = () => '' }: FakeResponses): Session {
  const asked = ({ text }: Script): CommandResult => {
    const said = answer(host, text);
    if (said === undefined) throw silent(host);
    return saying(said);
  };
  let trips = 0;
  return {
    host,
    get trips() {
      return trips;
    },
    async run(scripts, { repeatable = false } = {}) {
      trips += 1;
      // What may not be repeated writes, and only its first script does.
      return scripts.map((script, i) => (repeatable || i > 0 ? asked(script) : saying(reply(host, script.text))));
    },
    upload: () => Promise.resolve(),
    lock: () => Promise.resolve(),
    interrupt: () => Promise.resolve(),
    close: () => Promise.resolve(),
  };
}

const silent = (host: string): Error => unreachable(`${host} is silent`);

const saying = (text: string): CommandResult => ({
  code: 0,
  stdout: Buffer.from(text),
  stderr: Buffer.alloc(0),
  ms: 1,
});
