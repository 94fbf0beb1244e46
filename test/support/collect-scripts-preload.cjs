// Saves the scripts that konverge publishes (lib/script/sent-scripts.ts) in the folder KONVERGE_SCRIPTS. It is loaded in
// vitest's workers and preloaded in every Node process that they start, so it can use only Node's own modules.
const { subscribe } = process.getBuiltinModule('node:diagnostics_channel');
const { writeFileSync } = process.getBuiltinModule('node:fs');

const folder = process.env.KONVERGE_SCRIPTS;
const isVitestWorker = process.env.KONVERGE_SCRIPTS_WORKER === `${process.pid}`;

/** The shells that start programs on the controller and in the resource harness. */
const helperShells = ['local', 'starter'];

const escapedQuote = /'\\''/g;
const quotedValueOrPath = /'[^'\n]*'|(?<![\w.:-])[\w.:-]*[/\d][\w./:-]*/g;
/** A value without special characters is not quoted: `name=hosts`, `-- a b`, `for x in a b`. */
const plainValues = /(?<==)[\w.@:+,-]+(?=\s|;|$)|(?<= --| in)(?: +[\w.@:+,=-]*)+/g;

/** Scripts that differ only in their values, paths and numbers share a file. A value with `$(` may be a script itself. */
const shapeOf = (text) =>
  text
    .replaceAll(escapedQuote, '')
    .replaceAll(quotedValueOrPath, (value) => (value.includes('$(') ? value : ''))
    .replaceAll(plainValues, '');

function save(text, extension) {
  const name = process.getBuiltinModule('node:crypto').hash('sha256', shapeOf(text)).slice(0, 12);
  const content = `# ${process.env.KONVERGE_SCRIPTS_TEST}\n${text}\n`;
  try {
    writeFileSync(`${folder}/${name}${extension}`, content, { flag: 'wx', mode: 0o600 });
  } catch (error) {
    if (error.code !== 'EEXIST') throw error;
  }
}

const shebang = Buffer.from('#!/bin/sh\n');
const isShellProgram = (stdin) => Buffer.isBuffer(stdin) && shebang.equals(stdin.subarray(0, shebang.length));

subscribe('konverge:scripts', ({ to, scripts, stdin }) => {
  if (folder === undefined || helperShells.includes(to)) return;
  // ShellCheck reads only `.sh`. The others repeat these in batches, and include the commands of users' projects.
  for (const text of scripts) save(text, to === 'fake' && isVitestWorker ? '.sh' : '.sent');
  if (isShellProgram(stdin)) save(stdin.toString(), '.sent');
});
