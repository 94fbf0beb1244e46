// Describes the failure of a task with what Ansible prints for it: the play, role, item, command and exit code.

import { commandFailed, connectionLost, type KonvergeError } from '../../core/errors.ts';
import { omitUndefined } from '../../core/objects.ts';
import { redact } from '../../core/secret.ts';
import { findCause, truncateMiddle } from '../../report/failure.ts';
import type { Failure, TaskEvent } from './events.ts';

const maxItemLength = 120;

/** A secret is masked first, because a part of it would no longer be found. */
const describeItem = ({ item }: Failure): readonly string[] =>
  item === undefined ? [] : [`item ${truncateMiddle(redact(item), maxItemLength)}`];

function describe(failure: Failure, place: readonly string[]): string {
  const { message = 'the task failed', code } = failure;
  const prefix = [...place, ...describeItem(failure)].join(', ');
  return `${prefix === '' ? '' : `${prefix}: `}${message}${code === undefined ? '' : ` (exit ${code})`}`;
}

const describePlace = ({ play, role }: TaskEvent): readonly string[] => [
  ...(play === undefined ? [] : [`play '${play}'`]),
  ...(role === undefined ? [] : [`role ${role}`]),
];

/** The first failed item gives the headline, the command and the start of the output. */
export function toTaskError(event: TaskEvent): KonvergeError {
  const { status, task, at } = event;
  const [first = { output: '' }, ...others] = event.failures;
  const outputs = others.map((failure) => {
    const command = failure.command === undefined ? '' : `$ ${failure.command}`;
    return [describe(failure, []), command, failure.output].filter(Boolean).join('\n');
  });
  const items = others.flatMap(describeItem).join(', ');
  const message = describe(first, describePlace(event)) + (items === '' ? '' : `\n  also failed: ${items}`);
  return (status === 'unreachable' ? connectionLost : commandFailed)(message, {
    place: { resource: `ansible ${task}`, ...(at === '' ? {} : { at }) },
    said: [first.output, ...outputs].filter(Boolean).join('\n'),
    ...omitUndefined({ ran: first.command && redact(first.command) }),
  });
}

/** Returns a note for each failure of a task with `ignore_errors`. */
export const describeIgnoredFailures = (event: TaskEvent): readonly string[] =>
  event.failures.map((failure) =>
    [
      `ignored a failure in ${describe(failure, [...describePlace(event), `task '${event.task}'`])}`,
      failure.command && `command: ${failure.command}`,
      failure.output && `output: ${findCause(redact(failure.output).split('\n')) ?? failure.output.split('\n').at(-1)}`,
    ]
      .filter(Boolean)
      .join('; '),
  );
