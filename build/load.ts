import type { Script } from 'node:vm';

// It runs from dist/, beside what was built: see docs/engine.md. tsx is asked about every import, in a thread of its own; about these it is not.
const { existsSync, readdirSync, readFileSync, renameSync, statSync, writeFileSync } =
  process.getBuiltinModule('node:fs');
const { createRequire } = process.getBuiltinModule('node:module');
const path = process.getBuiltinModule('node:path');
const { fileURLToPath, pathToFileURL } = process.getBuiltinModule('node:url');
const vm = process.getBuiltinModule('node:vm');

const root = fileURLToPath(new URL('..', import.meta.url));
const sources = ['lib', 'releases', 'cluster', 'roles', 'build'];

/** Nothing of the sources was written, added or removed after the build. An installed package stays as it is. */
export function isUpToDate(): boolean {
  if (root.includes('/node_modules/')) return true;
  const built = statSync(path.join(root, 'dist/built.cjs'), { throwIfNoEntry: false })?.mtimeMs ?? 0;
  const isOlder = (folder: string): boolean =>
    readdirSync(folder, { withFileTypes: true }).every((entry) => {
      const file = `${folder}/${entry.name}`;
      if (entry.isDirectory()) return statSync(file).mtimeMs < built && isOlder(file);
      return !file.endsWith('.ts') || statSync(file).mtimeMs < built;
    });
  return sources
    .map((folder) => root + folder)
    .filter(existsSync)
    .every(isOlder);
}

const useBuilt = isUpToDate();

type Folders = Readonly<Record<string, object>>;
let built: Folders | undefined;

/** The exports of `lib` or of `roles/NAME`: as built, or of the sources where those are newer. All are from the same side. */
export async function load(folder: string): Promise<object> {
  if (!useBuilt) return import(new URL(`../${folder}/index.ts`, import.meta.url).href);
  built ??= loadBuilt(fileURLToPath(new URL('built.cjs', import.meta.url)));
  return built[folder] ?? {};
}

/** Who contacts no host needs half of the code: what he has compiled is too little for a run, and that of a run a burden to him. */
const purpose = process.argv.some((word) => /^--(list-|help|validate|show-vars)/.test(word)) ? 'read' : 'run';

/** To compile it takes half of a start. What V8 made of it is kept for the next one, for each version of Node. */
function loadBuilt(file: string): Folders {
  const kept = `${file}.${purpose}.${process.versions.node.replaceAll('.', '')}`;
  const cachedData = existsSync(kept) ? readFileSync(kept) : undefined;
  const script = new vm.Script(readFileSync(file, 'latin1'), { filename: file, ...(cachedData && { cachedData }) });
  if (script.cachedDataRejected !== false) process.once('exit', () => keep(kept, script));
  return runBuilt(script, file);
}

/** All that was built, by folder. `import()` is given to it, as V8 has none for a script that it knows already. */
export function runBuilt(script: Script, file: string): Folders {
  const run: (...given: readonly unknown[]) => Folders = script.runInThisContext();
  const bring = (name: string): Promise<object> => import(name);
  return run(createRequire(file), requireLater, pathToFileURL(file).href, bring, path.dirname(file));
}

/** One of Node's own modules, loaded when something of it is first used: a listing needs neither ciphers nor processes. */
function requireLater(name: string): object {
  let module: object | undefined;
  return new Proxy({}, { get: (_, key) => Reflect.get((module ??= process.getBuiltinModule(name) ?? {}), key) });
}

/** At the end, when V8 has compiled what such a run needs. A folder in which nobody may write stays as it is. */
function keep(file: string, script: Script): void {
  try {
    writeFileSync(`${file}.${process.pid}`, script.createCachedData());
    renameSync(`${file}.${process.pid}`, file);
  } catch {}
}
