// Runs from dist/ and in the build. Both are one level below the package's root.

const fs = process.getBuiltinModule('node:fs');

const root = process.getBuiltinModule('node:path').dirname(import.meta.dirname);
const sourceDirectories = ['entries', 'applications', 'lib', 'kube', 'roles', 'cluster', 'commands', 'scripts/build'];

/** Whether no source file was edited, added or removed after the build. An installed package is always up to date. */
export function isUpToDate(): boolean {
  if (root.includes('/node_modules/')) return true;
  const builtAt = fs.statSync(`${root}/dist/bundle.json`, { throwIfNoEntry: false })?.mtimeMs ?? 0;
  const isOlder = (directory: string): boolean =>
    fs.readdirSync(directory, { withFileTypes: true }).every((entry) => {
      const path = `${directory}/${entry.name}`;
      if (entry.isDirectory()) return fs.statSync(path).mtimeMs < builtAt && isOlder(path);
      return !(path.endsWith('.ts') || path.endsWith('.sh')) || fs.statSync(path).mtimeMs < builtAt;
    });
  return sourceDirectories
    .map((directory) => `${root}/${directory}`)
    .filter(fs.existsSync)
    .every(isOlder);
}
