// A change is recorded on its own host, so a handler on another host cannot stay pending.

import { fault, reportFault } from '../core/faults.ts';
import type { AnyResource } from '../resources/contract.ts';
import { triggersOf } from '../resources/handlers/watch.ts';
import type { Caller } from './caller.ts';
import { forResource } from './fault-scope.ts';
import { resourceTitle } from './results.ts';

/** @throws BadInput unless the fault is lifted */
export type HandlerCheck = (host: string, resources: readonly AnyResource[], caller: Caller) => void;

/** Returns a check to call on each `ensure` of one role, on whichever host it acts. */
export function createHandlerCheck(): HandlerCheck {
  const hostsByTitle = new Map<string, Set<string>>();

  return (host, resources, caller) => {
    for (const resource of resources)
      hostsByTitle.getOrInsertComputed(resourceTitle(resource), () => new Set()).add(host);

    // A resource that this role has not ensured at all may come from another role of this host.
    const isOnOtherHost = (title: string): boolean => hostsByTitle.get(title)?.has(host) === false;
    for (const handler of resources) {
      const watched = triggersOf(handler).map(resourceTitle).find(isOnOtherHost);
      if (watched === undefined) continue;
      const lost = fault('handler-on-other-host', {
        at: caller(),
        message: `${resourceTitle(handler)} watches ${watched} of another host, so a failed or interrupted run can lose it`,
        fix: "use a `command` whose `unless` reads the state of the handler's host; to take a host out of a load balancer, follow node_modules/konverge/docs/deploy-an-application.md",
      });
      forResource(handler, () => reportFault(lost));
    }
  };
}
