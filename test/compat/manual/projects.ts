// Makes projects of the starters, the examples and the code blocks of a release.

import { cpSync, globSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { examplesOf, filesOf } from '../../docs/pages.ts';
import { writeFiles } from '../../package/project.ts';
import type { ApiName } from './api-names.ts';
import { toModule } from './blocks.ts';
import { standInFiles } from './stand-ins.ts';

export interface Project {
  /** Its path in the release. */
  readonly source: string;
  readonly folder: string;
  /** The manual's commands that create its secrets. */
  readonly setup: readonly string[];
  /** The files that must pass `--validate`. */
  readonly playbooks: readonly string[];
  /** The files whose export `example` must pass it. */
  readonly modules: readonly string[];
}

/** As the release's `init` writes it. */
const manifest = JSON.stringify({ type: 'module', konverge: { strict: 5, id: 'example' } });

/** Returns the lines of the shell block that creates the secrets, up to the last one that does. */
function secretsCommands(text: string): readonly string[] {
  const [, block] = /^```sh\n([^`]*^npx konverge secrets .*)/m.exec(text) ?? [];
  return block?.split('\n') ?? [];
}

export const listPages = (release: string): ReadonlyMap<string, string> =>
  new Map(
    globSync(['README.md', 'docs/**/*.md', 'roles/**/*.md'], { cwd: release })
      .toSorted()
      .map((page) => [page, readFileSync(join(release, page), 'utf8')]),
  );

/** Creates the projects below `top`. Only those that the manual starts with `init` have its register.ts. */
export function createProjects(release: string, top: string, names: readonly ApiName[]): readonly Project[] {
  const pages = listPages(release);

  function create(source: string, ...copies: readonly string[]): string {
    const folder = join(top, source.replace(/\.md$/, ''));
    const copy = (path: string, to: string) => cpSync(join(release, path), join(folder, to), { recursive: true });
    copy('starter/plain/tsconfig.json', 'tsconfig.json');
    for (const path of copies) copy(path, path.endsWith('/') ? '.' : basename(path));
    writeFileSync(join(folder, 'package.json'), manifest);
    return folder;
  }

  const registerFor = (text: string) =>
    /^.*npx konverge init --plain/m.test(text) ? ['starter/plain/register.ts'] : [];

  function fromFolder(source: string): Project {
    const readme = source.startsWith('docs/') ? (pages.get(`${source}/README.md`) ?? '') : '';
    // This starter is added to an Ansible repository.
    const below = source === 'starter/ansible' ? ['docs/examples/ansible-repository/'] : [];
    const folder = create(source, ...below, ...registerFor(readme), `${source}/`);
    writeFiles(folder, Object.entries(standInFiles[source] ?? {}));
    return {
      source,
      folder,
      setup: secretsCommands(readme),
      playbooks: globSync('playbooks/*.ts', { cwd: folder }),
      modules: [],
    };
  }

  function fromPage(source: string, text: string): Project {
    const files = filesOf(text);
    const examples = examplesOf(text);
    const isCluster = examples.some(({ code }) => /controlPlane|konverge\/playbooks/.test(code));
    const starter = `starter/${isCluster ? 'cluster' : 'plain'}`;

    const isWhole = files.has('hosts.ts');
    const folder = isWhole
      ? create(source, ...registerFor(text), ...(isCluster ? [`${starter}/group_vars`] : []))
      : create(source, `${starter}/`);
    if (!isWhole) rmSync(join(folder, 'register.ts'));

    const modules = examples
      .filter(({ code }) => !files.values().some((file) => file === code))
      .map((example, i) => ({
        path: example.code.includes("from './") ? `block-${i}.ts` : `playbooks/block-${i}.ts`,
        ...toModule(source, example, names),
      }));
    writeFiles(folder, [
      ...Object.entries(standInFiles[source] ?? {}),
      ...files,
      ...modules.map(({ path, code }) => [path, code] as const),
    ]);

    const listPaths = (kind: string) => modules.filter(({ validates }) => validates === kind).map(({ path }) => path);
    const playbooks = [...files.keys().filter((path) => path.startsWith('playbooks/')), ...listPaths('program')];
    return { source, folder, setup: isWhole ? secretsCommands(text) : [], playbooks, modules: listPaths('example') };
  }

  const folders = ['starter', 'docs/examples'].flatMap((parent) =>
    readdirSync(join(release, parent)).map((name) => `${parent}/${name}`),
  );
  const withCode = [...pages].filter(([, text]) => examplesOf(text).length > 0);
  return [...folders.map(fromFolder), ...withCode.map(([page, text]) => fromPage(page, text))];
}

/** Makes a cluster of each YAML block that is not a named file. It has the hosts of the starter, or of the block above it. */
export function createClusters(release: string, top: string): readonly Project[] {
  const starter = (path: string): string => readFileSync(join(release, 'starter/cluster', path), 'utf8');
  const [versions = ''] = /^versions:\n(?: .*\n)+/m.exec(starter('group_vars/all.yaml')) ?? [];

  return [...listPages(release)].flatMap(([page, text]) => {
    const named = new Set(filesOf(text).values());
    const blocks = [...text.matchAll(/(?:^```ts\n(hosts: [^`]*)^```\n\n)?^```yaml\n([\s\S]*?)^```$/gm)];

    return blocks
      .filter(([, , yaml = '']) => !named.has(yaml))
      .map(([, hosts, yaml = ''], i) => {
        const folder = join(top, 'vars', page, `${i}`);
        const path = yaml.startsWith('konvergeLock:') ? 'konverge.lock' : 'group_vars/all.yaml';
        const files = {
          ...standInFiles[page],
          'package.json': '{ "type": "module" }',
          'playbooks/site.ts': "export { site as example } from 'konverge/playbooks/site';\n",
          'hosts.ts':
            hosts === undefined
              ? starter('hosts.ts')
              : starter('hosts.ts').replace(/^ {2}hosts: .*^(?=\}\);)/ms, hosts),
          'group_vars/all.yaml': versions,
          [path]: path === 'konverge.lock' || /^versions:/m.test(yaml) ? yaml : versions + yaml,
        };
        writeFiles(folder, Object.entries(files));
        return {
          source: `${page}, YAML block ${i + 1}`,
          folder,
          setup: [],
          playbooks: [],
          modules: ['playbooks/site.ts'],
        };
      });
  });
}
