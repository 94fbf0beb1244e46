import { badInput } from '../../core/errors.ts';
import { isSecret } from '../../core/secret.ts';
import { type Script, sh } from '../../script/sh.ts';
import { getent } from '../accounts/entries.ts';
import { withBatchedWrite } from '../batched-write.ts';
import type { Resource, Writer } from '../contract.ts';
import { execution } from '../exec-options.ts';
import { type ExitCodeErrors, runWithExitCodes } from '../exit-codes.ts';

/** A command that the host runs on a schedule. All of it is stored in files that every user can read. */
export interface JobOptions {
  /** It stops at its first failed statement or pipeline member. */
  readonly run: Script;
  /** Default: root. */
  readonly user?: string;
  /** The program that runs the script, such as `bash`. It must read POSIX sh syntax. Default: the host's sh. */
  readonly shell?: string;
  /** The working directory. Default: `/` for a timer, and the user's home for cron. */
  readonly cwd?: string;
  readonly env?: Readonly<Record<string, string | number>>;
  /** Ends a run after this many seconds. Default: no limit. */
  readonly timeout?: number;
}

/** The first line of each file of a job. */
export const jobHeader = '# Managed by konverge.';

/** The note about a job whose last run has failed. `--check --exit-code` counts it as drift. */
export const failedJobNoteId = 'timer-failed';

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
  checkSeconds(title, 'timeout', options.timeout);
  const hidden = Object.entries(options.env ?? {}).find(([, value]) => isSecret(value));
  if (hidden !== undefined) {
    throw badInput(`${title}: the variable ${hidden[0]} is a secret, but every user can read the job`, {
      fix: 'write it to a file with mode 0o600, and read that in the job (for a timer, with envFile)',
    });
  }
}

/** @throws BadInput */
export function checkSeconds(title: string, option: string, value: number | undefined, minimum = 1): void {
  if (value === undefined || (Number.isSafeInteger(value) && value >= minimum)) return;
  throw badInput(`${title}: ${option} is ${value}`, { fix: 'use a positive whole number of seconds' });
}

/** Lets a job join a batch while this part has nothing to do. The other parts must confirm the files that it examines. */
export const whileUpToDate = <State>(part: Resource<State>, isAsProbed: Script = sh`:`): Resource<State> =>
  withBatchedWrite(part, { describe: () => ({ isAsProbed, isAlone: true }) });

/** Checks what an earlier resource may provide, and so can only be checked right before the job is written. */
export async function checkRunnable(
  host: Writer,
  { user = 'root', shell, env }: JobOptions,
  { script = sh``, errors = {} }: { readonly script?: Script; readonly errors?: ExitCodeErrors } = {},
): Promise<void> {
  const fix = 'create it with user() before the job, or correct the name';
  const shellFix = 'install it with pkg() before the job, or correct the name';
  const path = env?.['PATH'] === undefined ? sh`` : sh`PATH=${env['PATH']}; `;
  const findShell = shell === undefined ? sh`` : sh`(${path}command -v ${shell}) >/dev/null || exit 68; `;
  await runWithExitCodes(
    host,
    sh`[ "$(${getent('passwd', [user])})" ] || exit 65
${findShell}${script}`,
    {
      65: { message: `user ${user} does not exist`, fix, touched: false },
      68: { message: `the shell ${shell} is not installed`, fix: shellFix, touched: false },
      ...errors,
    },
    { what: 'check that the job can run' },
  );
}
