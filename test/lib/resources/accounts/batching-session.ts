import { HostSession, runBatched } from '../../../../lib/connection/host-session.ts';
import type { Session } from '../../../../lib/connection/index.ts';
import { type Shell, sessionOn } from '../../../support/resource-harness.ts';
import type { Machine } from '../machine.ts';

/** A session in the sandbox that combines probes and sends batches of writes, as a real one does. */
export function batchingSession(host: Machine, shell: Shell = 'dash'): Session {
  const plain = sessionOn(shell, host.environment);
  let trips = 0;
  const session: Session = {
    ...plain,
    get trips() {
      return trips;
    },
    async run(scripts, options = {}) {
      const commands = options.repeatable === true ? [] : scripts.slice(0, 1);
      const results = await plain.run(commands, options);
      for (const stream of ['stdout', 'stderr'] as const)
        for (const line of results[0]?.[stream].toString().match(/.+/g) ?? []) options.onLine?.(line, stream);

      let calls = 0;
      const probed = await runBatched(scripts.slice(commands.length), (batch) => {
        calls += 1;
        return plain.run(batch);
      });
      trips += Math.max(calls, 1);
      return [...results, ...probed];
    },
    runSequence: (...args) => HostSession.prototype.runSequence.apply(session, args),
  };
  return session;
}
