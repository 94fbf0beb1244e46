import { badInput } from '../../core/errors.ts';
import { isSecret } from '../../core/secret.ts';
import { type Script, sh } from '../../script/sh.ts';
import { getent } from '../accounts/entries.ts';
import type { Writer } from '../contract.ts';
import { execution } from '../exec-options.ts';
import { type ExitCodeErrors, runWithExitCodes } from '../exit-codes.ts';

/** A command that the host runs on a schedule. All of it is stored in files that every user can read. */
export interface JobOptions {
  readonly run: Script;
  /** Default: root. */
  readonly user?: string;
  /** The working directory. Default: `/` for a timer, and the user's home for cron. */
  readonly cwd?: string;
  readonly env?: Readonly<Record<string, string | number>>;
}

/** The first line of each file of a job. */
export const jobHeader = '# Managed by konverge.';

/** cron(8) on Debian ignores files with other names. */
export function checkJobName(kind: string, name: string): void {
  if (/^[A-Za-z0-9][\w-]{0,99}$/.test(name) && name !== 'undefined') return;
  throw badInput(`${kind}: ${JSON.stringify(name)} is not a valid job name`, {
    fix: 'use only letters, digits, dashes and underscores, without a suffix such as .timer',
  });
}

/** @throws BadInput */
export function checkJob(kind: string, name: string, options: JobOptions): void {
  checkJobName(kind, name);
  const title = `${kind} ${name}`;
  execution(title, options);
  if (typeof options.run?.text !== 'string' || options.run.text.trim() === '') {
    throw badInput(`${title}: run must be a script that is not empty`, { fix: 'write run: sh`command`' });
  }
  const hidden = Object.entries(options.env ?? {}).find(([, value]) => isSecret(value));
  if (hidden !== undefined) {
    throw badInput(`${title}: the variable ${hidden[0]} is a secret, but every user can read the job`, {
      fix: 'write it to a file with mode 0o600, and read that in the job (for a timer, with envFile)',
    });
  }
}

/** Checks what an earlier resource may provide, and so can only be checked right before the job is written. */
export async function checkRunnable(
  host: Writer,
  user: string,
  { script = sh``, errors = {} }: { readonly script?: Script; readonly errors?: ExitCodeErrors } = {},
): Promise<void> {
  const fix = 'create it with user() before the job, or correct the name';
  await runWithExitCodes(
    host,
    sh`[ "$(${getent('passwd', [user])})" ] || exit 65
${script}`,
    { 65: { message: `user ${user} does not exist`, fix, touched: false }, ...errors },
    { what: 'check that the job can run' },
  );
}
