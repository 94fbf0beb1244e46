import { type InventoryConventions, noConventions } from '../ansible/conventions.ts';
import type { FixFinder } from '../engine/results.ts';
import type { HostView } from '../inventory/types.ts';

/** What a program adds to the task library, which knows nothing of Kubernetes. */
export interface Hooks {
  /** For an Ansible inventory that `--inventory` names. */
  readonly conventions: InventoryConventions;
  /** Its fixes take precedence over the general ones. */
  readonly suggestProgramFix?: FixFinder;
  /** Selects the hosts that are refused as a whole if their system is unsupported. */
  readonly needsSupportedSystem?: (host: HostView) => boolean;
}

export const noHooks: Hooks = { conventions: noConventions };
