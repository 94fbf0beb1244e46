import { join } from 'node:path';
import { API, type Checker, SymbolFlags, type Symbol as TypeSymbol } from 'typescript/sync';

/** Returns what a file exports. Each symbol has the exported name, and may be an alias. */
export type ExportsOf = (file: string) => readonly TypeSymbol[];

/** Opens the TypeScript project of a folder for the duration of `inspect`. Files are relative to that folder. */
export function withCompiler<T>(folder: string, inspect: (checker: Checker, exportsOf: ExportsOf) => T): T {
  const api = new API({ cwd: folder });
  try {
    const config = join(folder, 'tsconfig.json');
    const project = api.createSnapshot({ openProjects: [config] }).getConfiguredProject(config);
    if (project === undefined) throw new Error(`TypeScript cannot open ${config}`);
    const { program, checker } = project;

    return inspect(checker, (file) => {
      const source = program.getSourceFile(join(folder, file));
      const module = source && checker.getSymbolAtLocation(source);
      if (module === undefined) throw new Error(`${file} is not a module of ${config}`);
      return checker.getExportsOfModule(module);
    });
  } finally {
    api.close();
  }
}

export const resolveAlias = (checker: Checker, symbol: TypeSymbol): TypeSymbol =>
  symbol.flags & SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol;
