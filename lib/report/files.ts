import type { View } from './events.ts';
import { createFileView } from './file-view.ts';
import { createHtmlDocument } from './html/page.ts';
import { createJunitDocument } from './junit.ts';

// What most runs do not write: loaded when it is asked for.

/** `--junit FILE`. @throws BadInput when the file cannot be written */
export const createJunitView = (path: string): View => createFileView(path, createJunitDocument());

/** `--report FILE.html`. @throws BadInput when the file cannot be written */
export const createHtmlView = (path: string): View => createFileView(path, createHtmlDocument());

export { createLogView } from './log-view.ts';
