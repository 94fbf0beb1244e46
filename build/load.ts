// Runs from dist/ and loads either the bundle or the sources. See docs/internals.md.
// getBuiltinModule avoids `import`, which costs a round trip to tsx's loader thread for each module.
const { existsSync, readdirSync, readFileSync, statSync } = process.getBuiltinModule('node:fs');
const { createRequire } = process.getBuiltinModule('node:module');
const nodePath = process.getBuiltinModule('node:path');
const { fileURLToPath, pathToFileURL } = process.getBuiltinModule('node:url');
const { compileFunction } = process.getBuiltinModule('node:vm');

const root = fileURLToPath(new URL('..', import.meta.url));
const bundleFile = `${root}dist/built.cjs`;
const sourceDirectories = ['entries', 'compat', 'lib', 'kube', 'releases', 'cluster', 'roles', 'build'];

/** Whether no source file was edited, added or removed after the build. An installed package is always up to date. */
export function isUpToDate(): boolean {
  if (root.includes('/node_modules/')) return true;
  const builtAt = statSync(bundleFile, { throwIfNoEntry: false })?.mtimeMs ?? 0;
  const isOlder = (directory: string): boolean =>
    readdirSync(directory, { withFileTypes: true }).every((entry) => {
      const path = `${directory}/${entry.name}`;
      if (entry.isDirectory()) return statSync(path).mtimeMs < builtAt && isOlder(path);
      return !path.endsWith('.ts') || statSync(path).mtimeMs < builtAt;
    });
  return sourceDirectories
    .map((directory) => root + directory)
    .filter(existsSync)
    .every(isOlder);
}

type Bundle = Readonly<Record<string, object>>;

/**
 * Runs the bundle and returns the exports of every entry point, by source file. It bypasses `require`, because
 * under `node --import tsx` the require hook would transform the whole file, which takes about two seconds per start.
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
  compileFunction(readFileSync(bundleFile, 'utf8'), Object.keys(scope), { filename: bundleFile })(
    ...Object.values(scope),
  );
  return module.exports;
}

// Decided once, so that a process never mixes the bundle with the sources.
const useBundle = isUpToDate();
let bundle: Bundle | undefined;

/** Returns the exports of an entry point such as `roles/NAME/index.ts`, from the bundle unless the sources are newer. */
export async function load(file: string): Promise<object> {
  if (!useBundle) return import(new URL(`../${file}`, import.meta.url).href);
  bundle ??= loadBundle();
  return bundle[file] ?? {};
}
