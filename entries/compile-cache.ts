// Runs from dist/, and enables Node's compile cache for all modules that are imported later.

// An `import` of a built-in module evaluates all its lazy exports.
const fs = process.getBuiltinModule('node:fs');
const { enableCompileCache } = process.getBuiltinModule('node:module');

/** The cache is executable code, so no other user may be able to write it, as one could below Node's default, /tmp. */
function createPrivateDirectory(directory: string): boolean {
  const uid = process.geteuid?.();
  try {
    // A directory that root creates in another user's package would prevent that user from updating it.
    if (fs.statSync(import.meta.dirname).uid !== uid) return false;
    fs.mkdirSync(directory, { recursive: true, mode: 0o700 });
    const stats = fs.lstatSync(directory);
    return stats.isDirectory() && stats.uid === uid && (stats.mode & 0o077) === 0;
  } catch {
    return false;
  }
}

const cacheDirectory = `${import.meta.dirname}/cache`;
if (process.env['NODE_DISABLE_COMPILE_CACHE'] === undefined && createPrivateDirectory(cacheDirectory))
  enableCompileCache(cacheDirectory);
