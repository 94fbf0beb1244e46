import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { SymbolFlags } from 'typescript/sync';
import { resolveAlias, withCompiler } from '../../support/compiler.ts';

export interface ApiName {
  readonly name: string;
  readonly entryPoint: string;
  readonly isValue: boolean;
}

/** Lists the exports of a release that its API reference shows, in the section of their entry point. */
export function listApiNames(release: string): readonly ApiName[] {
  const sections = readFileSync(join(release, 'docs/reference/api.md'), 'utf8')
    .split('\n## ')
    .slice(1)
    .filter((section) => !section.startsWith('konverge/playbooks/'))
    // These types may change in any release.
    .map((section) => section.replace(/^For declaration files:[^.]*\./m, ''));

  return withCompiler(release, (checker, exportsOf) =>
    sections.flatMap((section) => {
      const [entryPoint = ''] = section.split('\n', 1);
      return exportsOf(`entries/${entryPoint.replace('konverge/', '')}.ts`)
        .filter(({ name }) => section.includes(`\`${name}\``))
        .map((symbol) => ({
          name: symbol.name,
          entryPoint,
          isValue: (resolveAlias(checker, symbol).flags & SymbolFlags.Value) !== 0,
        }));
    }),
  );
}

/** A module that compiles only if each name is exported, and that Node loads only if each value is. */
export const importAll = (names: readonly ApiName[]): string =>
  names
    .map(
      ({ name, entryPoint, isValue }, i) =>
        `export { ${isValue ? '' : 'type '}${name} as _${i} } from '${entryPoint}';`,
    )
    .join('\n');
