import { type Diagnostic, type HostView, reveal } from '../../lib/index.ts';
import type { KeepalivedVars } from './vars.ts';

/** Settings under which the address would never move, or that keepalived would not say are wrong. */
export function refuse({ members, vip, weight, authPass }: KeepalivedVars, host: HostView): readonly Diagnostic[] {
  const priorities = members.map((member) => member.priority);
  const spread = Math.max(...priorities) - Math.min(...priorities);
  return [
    ...(members.some(({ name }) => name === host.name)
      ? []
      : [{ message: `${host.name} is not among the members`, fix: 'name every host that runs this role' }]),
    ...(new Set(priorities).size === priorities.length
      ? []
      : [{ message: `priorities are not all different: ${priorities.join(', ')}`, fix: 'give each member its own' }]),
    ...members.flatMap(({ name, address }) =>
      address === vip ? [{ message: `the VIP ${vip} is the address of ${name}`, fix: 'take a free address' }] : [],
    ),
    // `!` and `#` begin a comment in keepalived.conf, a blank ends the word: the password would be shorter than it seems.
    ...(authPass === undefined || /^[\w.+=@%/-]+$/.test(reveal(authPass))
      ? []
      : [
          {
            message: 'authPass holds a sign that keepalived cuts it at',
            fix: 'use letters, digits and . + = @ % / _ -',
          },
        ]),
    ...(members.length > 1 && -weight <= spread
      ? [
          {
            message: `weight ${weight} cannot cause a failover: priorities differ by ${spread}`,
            fix: `take ${-spread - 1} or less`,
          },
        ]
      : []),
  ];
}
