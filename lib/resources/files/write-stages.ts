import type { Script } from '../../script/sh.ts';
import type { ExitCodeErrors } from '../exit-codes.ts';
import { parentDir } from './paths.ts';

/** What the exit codes of a script that writes the file mean. */
export function writeStages(path: string, validate?: Script): ExitCodeErrors {
  const intact = { touched: false };
  return {
    69: { message: `${path} is not a regular file`, fix: 'look at what it is; absent() removes it', ...intact },
    70: { message: `the folder ${parentDir(path)} cannot be made` },
    71: { message: `the new content cannot be written beside ${path}, the file is as it was`, ...intact },
    72: { message: `the content for ${path} arrived incomplete, the file is as it was`, fix: 'run again', ...intact },
    73: {
      message: `validation failed, ${path} is as it was`,
      fix: 'fix the template or its vars and run again',
      ...(validate === undefined ? {} : { ran: validate.text.trim() }),
      ...intact,
    },
    74: { message: `owner or mode of ${path} cannot be set`, ...intact },
    75: { message: `the old ${path} cannot be backed up, the file is as it was`, ...intact },
    76: { message: `the new ${path} cannot take the place of the old one, the file is as it was`, ...intact },
    77: { message: `${path} is a mount point and writing it in place failed: it may be incomplete`, touched: true },
    78: { message: `${path} was altered by something else meanwhile and is left alone`, fix: 'run again', ...intact },
  };
}
