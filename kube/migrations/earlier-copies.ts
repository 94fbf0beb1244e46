// Up to 0.19, containerd and the kubelet kept their own copies of their previous files, which a killed run has left.

import { command, lines, type Script, sh } from '../../lib/index.ts';
import { stateName } from '../../lib/resources/rollback/pending.ts';
import { saveScript } from '../../lib/resources/rollback/store.ts';

interface EarlierCopies {
  /** Copies them into the directory `$saved`. */
  readonly save: Script;
  /** Restores the files from `$saved`. It must be safe to repeat. */
  readonly restore: Script;
  /** Exits 0 if the service has started with the changed files. */
  readonly hasLoadedFiles: Script;
}

/** Gives the entry its name. */
const resource = command('copies of an earlier release', { unless: sh`:`, run: sh`:` });

/**
 * Makes the copies the state that the `withRollback` of a running service returns to. The changed files stay in place,
 * because a saved plan does not list them again. lib/resources/rollback/README.md describes `state` and `restored`.
 */
export function passToRollback(unit: string, { save, restore, hasLoadedFiles }: EarlierCopies): Script {
  const undo = {
    snapshot: lines(
      sh`{ ${save}; } || exit`,
      sh`[ "$(systemctl show --value -p ActiveState ${unit})" = active ] && ! (${hasLoadedFiles}) || : >"$saved/restart"`,
      sh`echo ActiveState=active`,
    ),
    revert: lines(sh`: >"$group/restored"`, restore),
    // The service's own entry would leave it down, and it has none if the run changes nothing.
    load: sh`[ -e "$saved/restart" ] || exit 0
systemctl daemon-reload && { systemctl reset-failed ${unit}; systemctl restart ${unit}; }`,
  };
  const entry = { resource, undo };
  return lines(
    sh`(`,
    saveScript(
      { name: stateName(unit), token: 'earlier', place: 'earlier', role: '' },
      { entries: [entry], next: entry, deadlineSeconds: undefined, expects: 'nothing' },
    ),
    sh`)`,
  );
}
