import { type Script, sh } from '../script/sh.ts';
import type { Probe } from './contract.ts';

/** The answer to a read-only script that says yes by exit code 0. */
export interface ConditionState {
  readonly yes: boolean;
}

export const conditionProbe = (script: Script): Probe<ConditionState> => ({
  script: sh`if ( ${script}
) >/dev/null 2>&1 </dev/null; then echo yes; else echo no; fi`,
  parse: (out) => ({ yes: out.toString('latin1').trim() === 'yes' }),
});
