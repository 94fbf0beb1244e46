import { relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { KonvergeError } from '../core/errors.ts';
import { mapStackToSources } from '../core/stack.ts';

const packageRoot = fileURLToPath(new URL('../..', import.meta.url));
const isOwnFile = (path: string): boolean =>
  ['lib/', 'kube/', 'compat/'].some((directory) => path.startsWith(packageRoot + directory));

/** Returns the `file:line` of a call, if it is known. */
export type Caller = () => string | undefined;

/**
 * Captures where `fn` was called from, such as `roles/chrony/index.ts:22`, relative to the working directory. The
 * result is lazy because formatting a stack trace loads the source maps of all its files.
 */
export function captureCaller(fn: (...args: never) => unknown): Caller {
  const holder: { stack?: string } = {};
  Error.captureStackTrace(holder, fn);
  return () => {
    const frames = parseFrames(holder.stack);
    const frame = frames.find(({ path }) => !isOwnFile(path)) ?? frames[0];
    return frame === undefined ? undefined : formatFrame(frame);
  };
}

/** Adds the role or playbook line from the error's stack, unless the error already has a source location. */
export function withSourceLocation(error: KonvergeError): KonvergeError {
  const frame = parseFrames(error.stack).find(({ path }) => !isLibraryFile(path));
  return frame === undefined ? error : error.at({ at: formatFrame(frame) });
}

interface Frame {
  readonly path: string;
  readonly line: string;
}

/** Parses the frames of a V8 stack trace that name a file: `at fn (file:///a/b.ts:22:5)`, `at async /a/b.ts:22:5`. */
function parseFrames(stack = ''): readonly Frame[] {
  const matches = mapStackToSources(stack).matchAll(/^ +at (?:async )?(?:.* \()?((?:file:\/\/)?\/.*?):(\d+):\d+\)?$/gm);
  return [...matches].map(([, path = '', line = '']) => ({
    path: path.startsWith('file:') ? fileURLToPath(path) : path,
    line,
  }));
}

const formatFrame = ({ path, line }: Frame): string => `${relative(process.cwd(), path)}:${line}`;

// konverge may itself be installed in node_modules, and its roles must still count as roles.
const isLibraryFile = (path: string): boolean =>
  isOwnFile(path) || path.replace(packageRoot, '/').includes('/node_modules/');
