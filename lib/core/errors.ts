import { redact } from './secret.ts';
import { withDeepStacks } from './stack.ts';

/** Where a failure happened. Each layer of the engine adds the fields that it can supply. */
export interface ErrorLocation {
  readonly host?: string;
  readonly role?: string;
  /** The kind and id, as in `file /etc/chrony.conf`. */
  readonly resource?: string;
  /** The source location, as `file:line`. */
  readonly at?: string;
}

export interface ErrorDetails {
  /** The id of the fault that has caused the error. */
  readonly id?: string | undefined;
  /** What the operator can do about it, in the imperative mood. */
  readonly fix?: string;
  readonly place?: ErrorLocation;
  /** A short name for `ran`, such as `kubeadm init`. Text output shows it instead of the script. */
  readonly command?: string;
  /** The script that was run. It contains no secrets. */
  readonly ran?: string;
  /** The output of the script. */
  readonly said?: string;
  /** Whether the host may have been modified, or undefined if that is unknown. */
  readonly touched?: boolean;
  /** Set if the message itself says what has been changed. */
  readonly statesImpact?: boolean;
  /** Set if `touched` is false, but the role had made changes before. */
  readonly followsChanges?: boolean;
  readonly cause?: unknown;
  /** The problems that the message lists. Each fails the host that it names, if that host is in the play. */
  readonly findings?: readonly HostFinding[];
}

/** A problem that a role has found, on its own host unless `host` is set. */
export interface HostFinding {
  readonly message: string;
  readonly fix?: string | undefined;
  readonly host?: string | undefined;
}

/** A problem and how to correct it. */
export interface Diagnostic {
  readonly message: string;
  /** In the imperative mood. */
  readonly fix: string;
}

/** An expected operational failure. Its stack is printed only with `--verbose`. */
export class KonvergeError extends Error {
  readonly code: string;
  readonly details: ErrorDetails;

  constructor(code: string, message: string, details: ErrorDetails = {}) {
    super(redact(message), details.cause === undefined ? undefined : { cause: details.cause });
    this.name = code;
    this.code = code;
    this.details = details;
  }

  /** Returns a copy with the missing location fields filled in from `place`. */
  at(place: ErrorLocation): KonvergeError {
    return this.with({ place: { ...place, ...this.details.place } });
  }

  /** Returns a copy with `details` merged in. */
  with(details: ErrorDetails): KonvergeError {
    const copy = new KonvergeError(this.code, this.message, { ...this.details, ...details });
    if (this.stack !== undefined) copy.stack = this.stack;
    return copy;
  }
}

/** Invalid flags, vars or inventory, detected before any host is contacted. Exit code 3. */
export const badInput = (message: string, details: ErrorDetails & Pick<Diagnostic, 'fix'>): KonvergeError =>
  withDeepStacks(() => new KonvergeError('BadInput', message, { touched: false, ...details }));

/** The host cannot be reached, or authentication failed. Exit code 4. */
export const unreachable = (message: string, details?: ErrorDetails): KonvergeError =>
  new KonvergeError('Unreachable', message, details);

/** An established connection was lost. Probes are retried; a user's script is not, and another apply only after probing again. */
export const connectionLost = (message: string, details?: ErrorDetails): KonvergeError =>
  new KonvergeError('ConnectionLost', message, details);

export const commandFailed = (message: string, details?: ErrorDetails): KonvergeError =>
  new KonvergeError('CommandFailed', message, details);

export const timedOut = (message: string, details?: ErrorDetails): KonvergeError =>
  new KonvergeError('TimedOut', message, details);

export const probeFailed = (message: string, details?: ErrorDetails): KonvergeError =>
  new KonvergeError('ProbeFailed', message, { touched: false, ...details });

/** The resource's diff was not empty after `apply`. */
export const didNotConverge = (message: string, details?: ErrorDetails): KonvergeError =>
  new KonvergeError('DidNotConverge', message, { touched: true, ...details });

/** A role refuses to continue because doing so would be unsafe in the current state. */
export const refused = (message: string, details?: ErrorDetails): KonvergeError =>
  new KonvergeError('Refused', message, { touched: false, ...details });

/** Lists each distinct message and fix once. */
export function refusedForFindings(findings: readonly HostFinding[]): KonvergeError {
  const join = (texts: readonly (string | undefined)[]): string => [...new Set(texts)].filter(Boolean).join('\n');
  return refused(join(findings.map(({ message }) => message)), { fix: join(findings.map(({ fix }) => fix)), findings });
}

export const interrupted = (message: string, details?: ErrorDetails): KonvergeError =>
  new KonvergeError('Interrupted', message, details);

export const errorMessage = (thrown: unknown): string => (thrown instanceof Error ? thrown.message : String(thrown));

/** Returns the code of a system error, such as `ENOENT`. */
export const errorCode = (thrown: unknown): string | undefined =>
  thrown instanceof Error && 'code' in thrown ? String(thrown.code) : undefined;

/** Converts any thrown value to a KonvergeError. Other errors get the code `Unexpected` and keep their stack. */
export function asKonvergeError(thrown: unknown): KonvergeError {
  if (thrown instanceof KonvergeError) return thrown;
  const error = new KonvergeError('Unexpected', errorMessage(thrown), { cause: thrown });
  if (thrown instanceof Error && thrown.stack !== undefined) error.stack = thrown.stack;
  return error;
}

const unreachableCodes: ReadonlySet<string> = new Set(['Unreachable', 'ConnectionLost', 'BecomeFailed']);

/**
 * Whether `host` itself could not be reached or logged in to. A role can also fail to reach another host, which does
 * not make this one unreachable.
 */
export const isUnreachable = ({ code, details }: KonvergeError, host: string): boolean =>
  unreachableCodes.has(code) && (details.place?.host ?? host) === host;

/** Whether a host caused the error (it is unreachable or locked, say), rather than bad input, a bug or an interrupt. */
export const isHostError = (error: unknown): boolean =>
  error instanceof KonvergeError && !['Interrupted', 'BadInput', 'Unexpected'].includes(error.code);
