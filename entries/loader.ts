// Runs from dist/ and loads either the bundle or the sources. See docs/internals.md.
import type { Script as VmScript } from 'node:vm';

// getBuiltinModule avoids `import`, which runs tsx's hooks for each module.
const { createHash } = process.getBuiltinModule('node:crypto');
const fs = process.getBuiltinModule('node:fs');
const { createRequire } = process.getBuiltinModule('node:module');
const nodePath = process.getBuiltinModule('node:path');
const { fileURLToPath, pathToFileURL } = process.getBuiltinModule('node:url');
const { Script } = process.getBuiltinModule('node:vm');

const root = fileURLToPath(new URL('..', import.meta.url));
const bundleFile = `${root}dist/built.cjs`;
const cacheDirectory = `${root}dist/cache`;
const cacheFile = `${cacheDirectory}/code`;
const sourceDirectories = ['entries', 'applications', 'lib', 'kube', 'roles', 'cluster', 'commands', 'scripts/build'];

/** Whether no source file was edited, added or removed after the build. An installed package is always up to date. */
export function isUpToDate(): boolean {
  if (root.includes('/node_modules/')) return true;
  const builtAt = fs.statSync(bundleFile, { throwIfNoEntry: false })?.mtimeMs ?? 0;
  const isOlder = (directory: string): boolean =>
    fs.readdirSync(directory, { withFileTypes: true }).every((entry) => {
      const path = `${directory}/${entry.name}`;
      if (entry.isDirectory()) return fs.statSync(path).mtimeMs < builtAt && isOlder(path);
      return !(path.endsWith('.ts') || path.endsWith('.sh')) || fs.statSync(path).mtimeMs < builtAt;
    });
  return sourceDirectories
    .map((directory) => root + directory)
    .filter(fs.existsSync)
    .every(isOlder);
}

/** For the source file of each entry point, a function that evaluates it and returns its exports. */
type Bundle = Readonly<Record<string, () => object>>;

/**
 * Runs the bundle. It bypasses `require`, because under `node --import tsx` the require hook would transform the whole
 * file, which takes about two seconds per start.
 */
export function loadBundle(): Bundle {
  const module = { exports: {} };
  const scope = {
    module,
    require: createRequire(bundleFile),
    __dirname: `${root}dist`,
    locateSource: (path: string) => ({ url: pathToFileURL(root + path).href, dirname: nodePath.dirname(root + path) }),
    importModule: (specifier: string): Promise<object> => import(specifier),
  };
  const header = `(function (${Object.keys(scope).join(', ')}) {\n`;
  const source = Buffer.concat([Buffer.from(header), fs.readFileSync(bundleFile), Buffer.from('\n})')]);
  compileWithCache(source).runInThisContext()(...Object.values(scope));
  return module.exports;
}

/**
 * Compiles the bundle with V8's code cache. The cache holds the functions that earlier processes have called, so it is
 * written again after each command line that it has not seen.
 */
function compileWithCache(source: Buffer): VmScript {
  // The variable that turns off Node's own compile cache.
  if (process.env['NODE_DISABLE_COMPILE_CACHE'] === '1')
    return new Script(source.toString(), { filename: bundleFile, lineOffset: -1 });
  // V8 checks only the length of the source and trusts the data. The data also records the file name.
  const identity = createHash('sha256').update(`${process.version} ${process.arch} ${bundleFile} `).update(source);
  const checksum = (body: Buffer): Buffer => identity.copy().update(body).digest();
  const cache = ignoreErrors(() => readCache(checksum));
  const script = new Script(source.toString(), { filename: bundleFile, lineOffset: -1, cachedData: cache?.code });
  const commands = cache === undefined || script.cachedDataRejected === true ? [] : cache.commands;
  const command = hashCommandLine();
  if (!commands.includes(command)) {
    process.once('exit', () => ignoreErrors(() => writeCache([...commands, command], script, checksum)));
  }
  return script;
}

/** Leaves out the values of flags, which may be secret and rarely change the code that runs. */
function hashCommandLine(): string {
  const [, program, ...args] = process.argv;
  const flags = args.flatMap((arg) => /^--?[a-z-]+/.exec(arg) ?? []);
  return createHash('sha256')
    .update([program, ...flags].join(' '))
    .digest('hex')
    .slice(0, 8);
}

interface Cache {
  readonly commands: readonly string[];
  readonly code: Buffer;
}
type Checksum = (body: Buffer) => Buffer;

/** The file consists of a checksum, a line of command hashes and V8's data. */
function readCache(checksum: Checksum): Cache | undefined {
  if (!isPrivate(cacheDirectory)) return undefined;
  const content = fs.readFileSync(cacheFile);
  const body = content.subarray(32);
  if (!checksum(body).equals(content.subarray(0, 32))) return undefined;
  const end = body.indexOf('\n');
  return { commands: body.toString('utf8', 0, end).split(' '), code: body.subarray(end + 1) };
}

function writeCache(commands: readonly string[], script: VmScript, checksum: Checksum): void {
  // A directory that root creates in another user's package would prevent that user from updating it.
  if (fs.statSync(`${root}dist`).uid !== process.geteuid?.()) return;
  fs.mkdirSync(cacheDirectory, { recursive: true, mode: 0o700 });
  if (!isPrivate(cacheDirectory)) return;
  const body = Buffer.concat([Buffer.from(`${commands.slice(-100).join(' ')}\n`), script.createCachedData()]);
  // The checksum also detects a file that is incomplete, or that two processes wrote at once.
  fs.writeFileSync(cacheFile, Buffer.concat([checksum(body), body]));
}

/** The cache is executable code, so no other user may be able to write it. */
function isPrivate(directory: string): boolean {
  const stats = fs.lstatSync(directory);
  return stats.isDirectory() && stats.uid === process.geteuid?.() && (stats.mode & 0o077) === 0;
}

/** A cache that cannot be read or written only makes the start slower. */
function ignoreErrors<T>(action: () => T): T | undefined {
  try {
    return action();
  } catch {
    return undefined;
  }
}

// Decided once, so that a process never mixes the bundle with the sources.
const useBundle = isUpToDate();
let bundle: Bundle | undefined;

/** Returns the exports of an entry point such as `roles/NAME/index.ts`, from the bundle unless the sources are newer. */
export async function load(file: string): Promise<object> {
  if (!useBundle) return import(new URL(`../${file}`, import.meta.url).href);
  bundle ??= loadBundle();
  return bundle[file]?.() ?? {};
}
