import { readFileSync } from 'node:fs';
import { SourceMap } from 'node:module';
import { join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';

const dist = fileURLToPath(new URL('../../dist/', import.meta.url));
const built = join(dist, 'built.cjs');
let map: SourceMap | undefined;

/** Rewrites the positions in a V8 stack trace from the bundle to konverge's source files. */
export function mapStackToSources(stack: string): string {
  const [first = '', ...frames] = stack.split(`${built}:`);
  return first + frames.map((text) => text.replace(/^(\d+):(\d+)/, toSourcePosition)).join('');
}

function toSourcePosition(position: string, line: string, column: string): string {
  map ??= new SourceMap(JSON.parse(readFileSync(`${built}.map`, 'utf8')));
  const source = map.findEntry(Number(line) - 1, Number(column) - 1);
  if (!('originalSource' in source)) return `${built}:${position}`;
  return `${join(dist, source.originalSource)}:${source.originalLine + 1}:${source.originalColumn + 1}`;
}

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
  const limit = Error.stackTraceLimit;
  // The default of 10 frames may end inside a resource.
  Error.stackTraceLimit = 100;
  const { stack } = captureStack(findCurrentLine);
  Error.stackTraceLimit = limit;
  return findUserLine(stack);
}

/** Whether the innermost frame of a stack trace is konverge's own code. */
export const startsInOwnCode = (stack: string | undefined): boolean => isOwnFile(parseFrames(stack)[0]?.path ?? '');

/** Returns the stack from the caller of `fn` outwards. It is formatted only when it is read. */
export function captureStack(fn: (...args: never) => unknown): { readonly stack?: string } {
  const holder: { stack?: string } = {};
  Error.captureStackTrace(holder, fn);
  return holder;
}

const packageRoot = fileURLToPath(new URL('../..', import.meta.url));
const isOwnFile = (path: string): boolean =>
  ['lib/', 'kube/', 'applications/'].some((directory) => path.startsWith(packageRoot + directory));

/** The bundle is one file, so only the `dir` of a built-in role tells where its source is. */
export const isInApplications = (dir: string | undefined): boolean =>
  dir?.startsWith(`${packageRoot}applications/`) === true;

const builtInDirectories = ['dist/', 'applications/', 'roles/', 'kube/', 'cluster/', 'commands/'];

/** Whether a built-in role or command has called `fn`. It formats no stack trace, which would load source maps. */
export function isCalledByBuiltIn(fn: (...args: never) => unknown): boolean {
  // oxlint-disable-next-line typescript/unbound-method -- it is only put back
  const { prepareStackTrace, stackTraceLimit } = Error;
  Error.stackTraceLimit = 1;
  Error.prepareStackTrace = (_error, [caller]) => caller?.getFileName() ?? '';
  const { stack: file = '' } = captureStack(fn);
  Object.assign(Error, { prepareStackTrace, stackTraceLimit });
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
