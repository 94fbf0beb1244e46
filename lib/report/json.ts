import { type ErrorLocation, KonvergeError } from '../core/errors.ts';
import { redact } from '../core/secret.ts';
import { printableJson } from '../core/terminal.ts';
import { withFormerValues } from '../migrations/former-values.ts';
import { type ExecEvent, eventSchemaVersion, type RunEvent, type View } from './events.ts';
import type { OutputWriter } from './output.ts';

/** An error as plain data. See docs/reference/events.md. */
export interface RunError {
  readonly code: string;
  readonly message: string;
  /** The id of the fault, or of the first of several. */
  readonly id?: string;
  readonly place?: ErrorLocation;
  readonly ran?: string;
  readonly said?: string;
  readonly fix?: string;
  readonly touched?: boolean;
  readonly cause?: string;
}

type Serialized<Event> = { readonly [Key in keyof Event]: Key extends 'error' ? RunError : Event[Key] };

/** What the CLI prints beside its events, such as the steps of an upgrade. Only `run` emits it. */
interface MessageEvent {
  readonly type: 'message';
  readonly text: string;
  readonly at: number;
}

/** An event as `--json` prints it, and as `run` passes it to `onEvent`. */
export type PlaybookEvent = Serialized<RunEvent | MessageEvent> & { readonly v: typeof eventSchemaVersion };

export const toPlaybookEvent = (event: RunEvent): PlaybookEvent => JSON.parse(serializeEvent(event));

export const toRunError = (error: KonvergeError): RunError => JSON.parse(serialize(error));

/** Prints JSON Lines, one event per line, each with the schema version. */
export function createJsonView(writer: OutputWriter): View<RunEvent | ExecEvent> {
  return {
    show: (event) => writer.write(`${serializeEvent(event)}\n`),
    close: () => writer.drained(),
  };
}

export function serializeEvent(event: RunEvent | ExecEvent): string {
  const former = event.type === 'resource' && { changes: event.changes.map((each) => withFormerValues(event, each)) };
  return serialize({ v: eventSchemaVersion, ...event, ...former });
}

/** Strings are redacted individually, because a JSON-escaped secret would no longer match. */
function serialize(data: object): string {
  const json = JSON.stringify(data, (_key, value: unknown) => {
    if (value instanceof KonvergeError) return serializeError(value);
    return typeof value === 'string' ? redact(value) : value;
  });
  return printableJson(json);
}

function serializeError({ code, message, details }: KonvergeError): object {
  const { id, place, ran, said, fix, touched, cause } = details;
  const reason = cause instanceof Error ? cause.message : undefined;
  // The event schema has the fix under both keys.
  return { code, message, id, place, ran, said, fix, mend: fix, touched, cause: reason };
}
