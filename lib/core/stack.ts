import { readFileSync } from 'node:fs';
import { SourceMap } from 'node:module';
import { join, relative } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { getCallSites } from 'node:util';

const packageRoot = fileURLToPath(new URL('../..', import.meta.url));
const bundleFolder = join(packageRoot, 'dist/bundle');
const maps = new Map<string, SourceMap>();

/** Rewrites the positions in a V8 stack trace from the bundle to konverge's source files. */
export function mapStackToSources(stack: string): string {
  const folders = [pathToFileURL(bundleFolder).href, bundleFolder].map((folder) => RegExp.escape(folder)).join('|');
  return stack.replaceAll(new RegExp(`(?:${folders})/([\\w-]+\\.js):(\\d+):(\\d+)`, 'g'), toSourcePosition);
}

function toSourcePosition(position: string, file: string, line: string, column: string): string {
  const source = maps.getOrInsertComputed(file, readMap).findEntry(Number(line) - 1, Number(column) - 1);
  if (!('originalSource' in source)) return position;
  return `${join(bundleFolder, source.originalSource)}:${source.originalLine + 1}:${source.originalColumn + 1}`;
}

const readMap = (file: string): SourceMap =>
  new SourceMap(JSON.parse(readFileSync(join(bundleFolder, `${file}.map`), 'utf8')));

/** Returns the first `file:line` of a stack trace that is not konverge's own, or else the first one. */
export function findCallerLine(stack: string | undefined): string | undefined {
  const frames = parseFrames(stack);
  const frame = frames.find(({ path }) => !isOwnFile(path)) ?? frames[0];
  return frame === undefined ? undefined : formatFrame(frame);
}

/** Returns the path of the first file of a stack trace that is not konverge's own. */
export const findCallerFile = (stack: string | undefined): string | undefined =>
  parseFrames(stack).find(({ path }) => !isOwnFile(path))?.path;

/** Returns the first `file:line` of a stack trace that is in a role or playbook. */
export function findUserLine(stack: string | undefined): string | undefined {
  const frame = parseFrames(stack).find(({ path }) => !isLibraryFile(path));
  return frame === undefined ? undefined : formatFrame(frame);
}

/** Returns the line of the role or playbook that is running. It is slow, so call it only to report a problem. */
export function findCurrentLine(): string | undefined {
  return findUserLine(withDeepStacks(() => captureStack(findCurrentLine)).stack);
}

/** The default of 10 frames may end inside a resource, before the line of the role. */
export function withDeepStacks<T>(capture: () => T): T {
  const limit = Error.stackTraceLimit;
  Error.stackTraceLimit = 100;
  try {
    return capture();
  } finally {
    Error.stackTraceLimit = limit;
  }
}

/** Whether the innermost frame of a stack trace is konverge's own code. */
export const startsInOwnCode = (stack: string | undefined): boolean => isOwnFile(parseFrames(stack)[0]?.path ?? '');

/** Returns the stack from the caller of `fn` outwards. It is formatted only when it is read. */
export function captureStack(fn: (...args: never) => unknown): { readonly stack?: string } {
  const holder: { stack?: string } = {};
  Error.captureStackTrace(holder, fn);
  return holder;
}

const isOwnFile = (path: string): boolean =>
  ['lib/', 'kube/', 'applications/'].some((directory) => path.startsWith(packageRoot + directory));

/** The bundle mixes all folders, so only the `dir` of a built-in role tells where its source is. */
export const isInApplications = (dir: string | undefined): boolean =>
  dir?.startsWith(`${packageRoot}applications/`) === true;

const builtInDirectories = ['dist/', 'applications/', 'roles/', 'kube/', 'cluster/', 'commands/'];

/** Whether a built-in role or command has called the function that calls this one. */
export function isCalledByBuiltIn(): boolean {
  const file = getCallSites(3, { sourceMap: false })[2]?.scriptName ?? '';
  const path = file.startsWith('file:') ? fileURLToPath(file) : file;
  return builtInDirectories.some((directory) => path.startsWith(packageRoot + directory));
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
