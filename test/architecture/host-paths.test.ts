import { expect, test } from 'vitest';
import { hostPaths } from '../../scripts/host-paths.ts';
import { read, sourceDirs, sources } from './imports.ts';

const folders: Readonly<Record<string, string>> = {
  rootStateDir: '/var/lib/konverge',
  rootCacheDir: '/var/cache/konverge',
  componentFilesRoot: '/etc/kubernetes/files',
};

/** Lists the absolute paths that have konverge's name, or that of a previous version of a file. */
function listOwnPaths(source: string): readonly string[] {
  const code = source
    .replaceAll(/^\s*(?:\/?\*|\/\/|# ).*$/gm, '')
    .replaceAll(/\$\{(?:statePath\()?(\w+)\)?\}/g, (_, name) => folders[name] ?? 'NAME');
  const paths = code.match(/(?<![\w./~-])\/(?:etc|var|run|dev|usr|opt|srv|tmp|root)\/[\w./$*-]*[\w*]/g) ?? [];
  return paths.filter((path) => /konverge|[.-]before\b/.test(path));
}

const isListed = (path: string): boolean =>
  hostPaths
    .flatMap(({ paths }) => paths)
    .some((listed) => new RegExp(`^${listed.replaceAll('.', '\\.').replaceAll('*', '[^/]*')}(?:/|$)`).test(path));

/** The table has what lies in the first. The page leaves out the others: programs, their configuration and sockets. */
const notListed = [
  /^\/var\/lib\/konverge(?:NAME)?$/,
  /^\/etc\/(?:systemd|apt|NetworkManager|haproxy|mysql|nginx|firewalld|konverge-cron)\//,
  /^\/usr\/(?:local\/s?)?bin\//,
  /^\/var\/lib\/haproxy\/.*\.sock$/,
  /^\/etc\/\.localtime\.konverge$/,
];

const listMissing = (source: string): readonly string[] =>
  listOwnPaths(source).filter((path) => !isListed(path) && !notListed.some((pattern) => pattern.test(path)));

test("scripts/host-paths.ts has each of konverge's paths on hosts", () => {
  const files = [...sources(sourceDirs), ...sources(sourceDirs, '.sh')];
  expect(files.flatMap((file) => listMissing(read(file)).map((path) => `${file}: ${path}`))).toEqual([]);
});

test.each([
  ['const dir = `${rootStateDir}/copies`;', '/var/lib/konverge/copies'],
  ["const dir = '/etc/kubernetes/tmp/konverge-old';", '/etc/kubernetes/tmp/konverge-old'],
  ['cp "$file" "/etc/etcd/$name.before"', '/etc/etcd/$name.before'],
])('a new path is found in %s', (source, path) => expect(listMissing(source)).toEqual([path]));
