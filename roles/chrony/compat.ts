// What this role keeps for programs that were written for earlier releases.

import { clockSynchronized } from '../../kube/host/clock.ts';
import type { Script } from '../../lib/index.ts';

/** @deprecated Use `clockSynchronized`. */
export const followsSource: Script = clockSynchronized;
