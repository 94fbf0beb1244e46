// Reloads a unit, and finds out whether its daemon has accepted that. reload-result.sh explains how.

import { type Script, sh } from '../../script/sh.ts';
import { shellFile } from '../../script/shell-file.ts';
import { scaledTimeout } from '../../script/timeout.ts';

const defineReloadResult = shellFile(new URL('./reload-result.sh', import.meta.url));

/** A daemon that is still loading after this time fails the host, and its reload stays pending. */
const loadSeconds = 120;

interface ReloadOptions {
  readonly command: Script;
  /** Precedes the message of a failure. */
  readonly subject?: string;
  /** Exits 0 if the value of `$rejection` is a failure. By default, each one is. */
  readonly isFatal?: Script;
}

/**
 * Needs `prelude`. If the daemon rejects the reload and that is no failure, `$rejection` is what the daemon did, and
 * `print_reload_errors` prints why.
 */
export const reloadScript = ({ command, subject = '', isFatal = sh`:` }: ReloadOptions): Script => sh`
${defineReloadResult()}
observe_master
${command} || { print_reload_errors; fail ${`${subject}failed to reload`}; }
await_reload ${scaledTimeout(loadSeconds)}
case $rejection in
  kept) rejection_text='has rejected the reload, and still has its previous configuration' ;;
  dead) rejection_text='has no workers left after the reload, and answers no request' ;;
  loading) fail ${`${subject}is still loading its configuration; if it needs more than ${loadSeconds} s, raise timeoutMultiplier`} ;;
  exited) rejection_text='has exited during the reload' ;;
esac
if [ "$rejection" ] && { ${isFatal}; }; then print_reload_errors; fail ${subject}"$rejection_text"; fi`;
