import { expect, test } from 'vitest';
import { read, sourceDirs, sources } from './imports.ts';

/** The files that may read a local file without lib/core/input-file.ts, by what they read. */
const exceptions: Readonly<Record<string, RegExp>> = {
  "konverge's own files and stored formats":
    /^commands\/bundle\/|^entries\/(?:program|start)\.ts|^lib\/(?:state\/|core\/(?:package-version|stack|paths)\.ts)/,
  'the starter, to copy it or to compare with it': /^commands\/(?:init|import-kubespray)\/command\.ts/,
  downloads: /^commands\/(?:lock\/(?:chart-registry|chart-repository|http|network)|releases\/kubernetes)\.ts/,
  "OpenSSH's files, which must mean what they mean to ssh": /^lib\/connection\/ssh\//,
  'bytes that are copied unchanged': /^lib\/local\/sources\.ts/,
  'bytes that may be encrypted, and are decoded later': /^commands\/secrets\/(?:arguments|edit)\.ts/,
  'source files, to hash or search them, and the cache of the type check': /^lib\/cli\/type-check\//,
  "a repository's code and .gitignore, to search them": /^commands\/init\/existing-code\.ts/,
  'the entry file, decoded as Node does, to recognize a bundle': /^lib\/cli\/program\.ts/,
  'the boot id of the controller': /^lib\/engine\/host-lock\.ts/,
  'hosts.ts, for line numbers': /^lib\/inventory\/locations\.ts/,
  '.gitignore, to append to it': /^commands\/kubeconfig\/local-file\.ts/,
};

test("users' files are read through lib/core/input-file.ts", () => {
  const readers = sources(sourceDirs).filter((file) =>
    /(?<![.\w])(?:readFileSync|tryReadFile)\(|import \{[^}]*\breadFile\b/.test(read(file)),
  );
  const patterns = Object.values(exceptions);
  expect(readers.filter((file) => !patterns.some((pattern) => pattern.test(file)))).toEqual([]);
  expect(patterns.filter((pattern) => !readers.some((file) => pattern.test(file)))).toEqual([]);
});
