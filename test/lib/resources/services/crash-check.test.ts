import { expect, test } from 'vitest';
import { sh } from '../../../../lib/index.ts';
import { printRestartLoops } from '../../../../lib/resources/services/crash-check.ts';
import { runOn } from '../../../support/resource-harness.ts';

test.each([
  ['auto-restart', 'exit-code', 'looping app.service=yes\n'],
  ['auto-restart', 'success', ''],
  ['running', 'success', ''],
  ['dead', 'success', ''],
])(
  'a restarted unit that is %s with the result %s, and has no journal (systemctl is a stub)',
  async (state, result, expected) => {
    const script = sh`shown=NRestarts=2
systemctl() {
  case $* in
    *SubState,Result*) echo Result=${result}; echo SubState=${state} ;;
    *NRestarts*) echo 2 ;; *SubState*) echo ${state} ;; *Id*) echo app.service ;; *) echo 2020-01-01 ;;
  esac
}
timeout() { :; }
${printRestartLoops(['app'])}`;
    expect((await runOn('dash', script)).stdout.toString()).toBe(expected);
  },
);
