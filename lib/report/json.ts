import { KonvergeError } from '../core/errors.ts';
import { redact } from '../core/secret.ts';
import { printableJson } from '../core/terminal.ts';
import { type ExecEvent, eventSchemaVersion, type RunEvent, type View } from './events.ts';
import { withFormerValues } from './former-values.ts';
import type { OutputWriter } from './output.ts';

/** Prints JSON Lines, one event per line, each with the schema version. */
export function createJsonView(writer: OutputWriter): View<RunEvent | ExecEvent> {
  return {
    show: (event) => writer.write(`${serializeEvent(event)}\n`),
    close: () => writer.drained(),
  };
}

/** Serializes an event. Strings are redacted individually, because a JSON-escaped secret would no longer match. */
export function serializeEvent(event: RunEvent | ExecEvent): string {
  const former = event.type === 'resource' && { changes: event.changes.map((each) => withFormerValues(event, each)) };
  const json = JSON.stringify({ v: eventSchemaVersion, ...event, ...former }, (_key, value: unknown) => {
    if (value instanceof KonvergeError) return serializeError(value);
    return typeof value === 'string' ? redact(value) : value;
  });
  return printableJson(json);
}

function serializeError({ code, message, details }: KonvergeError): object {
  const { place, ran, said, fix, touched, cause } = details;
  const reason = cause instanceof Error ? cause.message : undefined;
  // `mend` is the original name of `fix`, and remains part of the schema.
  return { code, message, place, ran, said, fix, mend: fix, touched, cause: reason };
}
