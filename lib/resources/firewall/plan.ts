import type { Script } from '../../script/sh.ts';
import type { Entry } from './effect.ts';

export interface Step {
  /** The change line. */
  readonly what: string;
  readonly script: Script;
  /** Its inverse, which must also succeed if the step has not run. ufw's files are restored instead. */
  readonly undo?: Script | undefined;
  /** See `Change`. */
  readonly isDetail?: boolean;
  /** Set if it only puts into effect what was already configured, which is no reason to run handlers. */
  readonly isRepair?: boolean;
}

/** Ends the change line of a step that opens a port which had a rate limit. */
export const withoutLimit = 'without its rate limit';

/** How one firewall gets to the desired state. */
export interface Plan {
  readonly steps: readonly Step[];
  /** Set if the steps remove a rule that admits the login, and no other rule is known to admit it. */
  readonly endsLogin: boolean;
  /** Set if the steps depend on rules for other traffic, or change them. */
  readonly involvesOthers: boolean;
  /** What the firewall has now, in the order in which it applies. */
  readonly entries: readonly Entry[];
  /** Other reasons why the rule may have no effect. */
  readonly notes: readonly string[];
}
