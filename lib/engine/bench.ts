import type { Session } from '../connection/session.ts';
import type { ResourceStatus } from '../report/events.ts';
import type { AnyResource, Change, CommandResult } from '../resources/contract.ts';
import type { Script } from '../script/sh.ts';

/** What one `ensure` needs to know about the host it works on. */
export interface EnsureContext {
  readonly session: Session;
  readonly check: boolean;
  /** Read-only questions, one result each. @throws as `Session.run` */
  probe(scripts: readonly Script[]): Promise<readonly CommandResult[]>;
  /** Resolves when something may be applied; whatever was known of the host is old from here on. */
  beforeApply(): Promise<void>;
  afterApply(): void;
  /** resources of this run that were changed, or would be */
  readonly changed: WeakSet<AnyResource>;
  /** throws when the run has been interrupted: between two resources, never within one */
  throwIfInterrupted(): void;
  /** throws when this run may not change the resource: it is not in the plan */
  assertPlanned(resource: AnyResource): void;
  report(resource: AnyResource, status: ResourceStatus, changes: readonly Change[], ms: number): void;
  reportOutput(what: string, line: string): void;
}
