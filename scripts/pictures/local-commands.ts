// The commands of the pictures that need no lab. test/docs/examples/first-run.sandbox.test.ts runs them too.

const example = 'docs/examples/first-run/run.sh';

export const terminalSize = { columns: 120, rows: 40 };

/** The caller creates it, with mode 0555. */
export const readOnlyFolder = '/tmp/read-only';

export const terminalPictures = [
  { name: 'dry-run', command: `${example} --check --diff`, exitCode: 0 },
  { name: 'failure', command: `${example} -e dir=${readOnlyFolder}`, exitCode: 2 },
];

export const reportCommand = (file: string): string => `${example} --diff --report ${file}`;
