// Runs the steps of a firewall resource, and undoes them in a rollback.

import { hash } from 'node:crypto';
import { lines, type Script, sh } from '../../script/sh.ts';
import type { Undo } from '../rollback/undo.ts';
import type { Step } from './plan.ts';
import { ufwIsActive } from './programs.ts';
import { type Firewall, type FirewallState, markerDir } from './state.ts';

const markerOf = (id: string): string => hash('sha256', id);

/** Returns the step that completes an interrupted change of this resource to ufw, if there was one. */
export const listUnfinished = ({ unfinished }: FirewallState, id: string): readonly Step[] =>
  unfinished.includes(markerOf(id)) ? [{ what: 'reload ufw after an interrupted change', script: sh`ufw reload` }] : [];

export function stepsScript(firewall: Firewall, id: string, steps: readonly Step[]): Script {
  const commands = lines(...steps.map(({ script }) => sh`${script} || exit`));
  if (firewall !== 'ufw') return commands;
  const path = `${markerDir}/${markerOf(id)}`;
  return sh`mkdir -p ${markerDir} && : >${path} || exit
${commands}
rm ${path}`;
}

export function undoSteps(firewall: Firewall, steps: readonly Step[]): Undo {
  const inverses = steps.toReversed().flatMap(({ undo }) => (undo === undefined ? [] : sh`{ ${undo}; } || result=1`));
  const revert = lines(sh`result=0`, ...inverses, sh`exit "$result"`);
  return firewall === 'ufw' ? { ...ufwFiles, revert: lines(sh`rm -f ${loadedFlag}`, revert) } : { revert };
}

/** The first resource of a group has the oldest state. It loads the files for all of them. */
const loadedFlag = sh`"$group/ufw-loaded"`;

/** Stopping ufw sets the policies of the built-in chains to ACCEPT, also the one that Docker has set to DROP. */
const ufwFiles: Undo = {
  paths: ['/etc/default/ufw', ...['user', 'user6', 'after', 'after6'].map((name) => `/etc/ufw/${name}.rules`)],
  snapshot: sh`! ${ufwIsActive} || echo active
grep -s '^ENABLED=' /etc/ufw/ufw.conf
for program in iptables ip6tables; do "$program" -w -S 2>/dev/null | sed -n "s/^-P /$program /p"; done`,
  load: sh`[ ! -e ${loadedFlag} ] || exit 0
: >${loadedFlag}
if ${ufwIsActive}; then ufw disable || exit; fi
if grep -qx active "$saved/state"; then ufw --force enable || exit; fi
grep '^ip6*tables ' "$saved/state" | while read -r program chain policy; do "$program" -w -P "$chain" "$policy"; done
enabled=$(grep '^ENABLED=' "$saved/state" | tail -n 1)
[ -n "$enabled" ] && ! grep -qxF "$enabled" /etc/ufw/ufw.conf || exit 0
settings=$(sed "s/^ENABLED=.*/$enabled/" /etc/ufw/ufw.conf) && printf '%s\n' "$settings" >/etc/ufw/ufw.conf`,
};
