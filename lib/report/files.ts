import { appendFileSync, closeSync, existsSync, openSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { badInput, errorMessage } from '../core/errors.ts';
import { redact } from '../core/secret.ts';
import { writeAndRename } from '../core/write-file.ts';
import type { ReportDocument, View } from './events.ts';
import { createHtmlDocument } from './html/page.ts';
import { createJsonView } from './json.ts';
import { createJunitDocument } from './junit.ts';
import { createOutputWriter } from './output.ts';

// Views that write files, loaded on demand. Each throws BadInput on creation if its file is not writable, so that a
// long run does not fail at the very end.

export const createJunitView = (path: string, failsOnDrift = false): View =>
  createFileView(path, createJunitDocument(new Date(), failsOnDrift));

/** The report and the log contain diffs of the operator's files. */
const privateMode = 0o600;

export function createHtmlView(path: string): View {
  // An existing report keeps its mode, so that a web server can still read it.
  return createFileView(path, createHtmlDocument(), existsSync(path) ? statSync(path).mode & 0o666 : privateMode);
}

/** Writes the document atomically when the view is closed. */
export function createFileView(path: string, document: ReportDocument, mode = 0o666): View {
  const tempPath = `${path}.part`;
  assertWritable(path, () => {
    if (statSync(path, { throwIfNoEntry: false })?.isDirectory() === true) throw new Error('it is a directory');
    // A file that a killed run has left would keep its mode.
    rmSync(tempPath, { force: true });
    return openSync(tempPath, 'w', mode);
  });
  return {
    show: (event) => document.show(event),
    close: () => writeAndRename(path, tempPath, () => writeFileSync(tempPath, redact(document.text()), { mode })),
  };
}

/** Appends each event as a JSON line immediately, so the log survives a killed run and can hold many runs. */
export function createLogView(path: string): View {
  assertWritable(path, () => openSync(path, 'a', privateMode));
  const write = (text: string, done?: () => void): void => {
    appendFileSync(path, text);
    done?.();
  };
  return createJsonView(createOutputWriter({ write }));
}

function assertWritable(path: string, open: () => number): void {
  try {
    closeSync(open());
  } catch (cause) {
    throw badInput(`cannot write '${path}': ${errorMessage(cause)}`, {
      cause,
      fix: 'specify a file in an existing directory',
    });
  }
}
