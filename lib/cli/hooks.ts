import { type InventoryConventions, noConventions } from '../ansible/conventions.ts';
import type { FactsJob } from '../engine/invocation.ts';
import type { FixFinder } from '../engine/results.ts';
import type { RecordOptions } from '../engine/undeclared/host-record.ts';
import type { FactsGatherer, HostView, Inventory } from '../inventory/types.ts';

/** What a program adds to the task library, which knows nothing of Kubernetes. */
export interface Hooks {
  /** For an Ansible inventory that `--inventory` names. */
  readonly conventions: InventoryConventions;
  /** Refuses an inventory that the playbook in the file `program` cannot work with. @throws BadInput */
  readonly checkInventory?: (inventory: Pick<Inventory, 'hosts' | 'groups'>, program: string) => void;
  /** Its fixes take precedence over the general ones. */
  readonly suggestProgramFix?: FixFinder;
  /** Selects the hosts that are refused as a whole if their system is unsupported. */
  readonly needsSupportedSystem?: (host: HostView) => boolean;
  /** The ids of the notes that name a difference which the run leaves. Its hosts are then not called up to date. */
  readonly driftNoteIds?: readonly string[];
  /** For the vars of an Ansible inventory that need facts. Its code is loaded only then. */
  readonly gatherAnsibleFacts?: (job: FactsJob) => ReturnType<FactsGatherer>;
  readonly loadSubjectTypes?: NonNullable<RecordOptions['loadSubjectTypes']>;
}

export const noHooks: Hooks = { conventions: noConventions };
