import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

export const recordedReleases = readdirSync(import.meta.dirname).flatMap((file) => /^(.+)\.tsv$/.exec(file)?.[1] ?? []);

/** Returns what `listContents` gave for a project in that release. */
export const readBundle = (release: string, project: string): readonly string[] =>
  readFileSync(join(import.meta.dirname, `${release}.tsv`), 'utf8')
    .split('\n')
    .map((row) => row.split('\t'))
    .flatMap(([line = '', users = '']) => (users.split(' ').includes(project) ? line : []))
    .toSorted();
