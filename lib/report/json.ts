import { KonvergeError } from '../core/errors.ts';
import { redact } from '../core/secret.ts';
import { printableJson } from '../core/terminal.ts';
import { eventSchemaVersion, type RunEvent, type View } from './events.ts';
import type { ExecEvent } from './exec-events.ts';
import type { OutputWriter } from './output.ts';

/** One event a line (JSON Lines), each with the schema's version; see docs/events.md. */
export function createJsonView(outlet: OutputWriter): View {
  return {
    show: (event) => outlet.write(`${serializeEvent(event)}\n`),
    close: () => outlet.drained(),
  };
}

/** An event as one line of JSON. Strings are masked one by one: escaped, a secret would not be found in the line. */
export function serializeEvent(event: RunEvent | ExecEvent): string {
  const json = JSON.stringify({ v: eventSchemaVersion, ...event }, (_key, value: unknown) => {
    if (value instanceof KonvergeError) return plainError(value);
    return typeof value === 'string' ? redact(value) : value;
  });
  return printableJson(json);
}

function plainError({ code, message, details }: KonvergeError): object {
  const { place, ran, said, fix, touched, cause } = details;
  const reason = cause instanceof Error ? cause.message : undefined;
  return { code, message, place, ran, said, fix, mend: fix, touched, cause: reason };
}
