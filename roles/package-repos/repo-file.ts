import { file, lines, type Resource, type Script, sh } from '../../lib/index.ts';
import { repoConflictError } from '../../lib/internal.ts';

type FileProbe = ReturnType<typeof file> extends Resource<infer State> ? State : never;

export interface RepoFileState {
  /** the text of all the files that said it until now */
  readonly before: string;
  /** what `rivals` printed */
  readonly rivals: string;
  readonly file: FileProbe;
}

const marks = ['# files of others', '# the file itself'] as const;

export interface RepoFileOptions {
  /** files that said it until now */
  readonly sources: readonly string[];
  readonly contentFor: (before: string) => string;
  /** finds files of others that would contradict this text; see lib/resources/packages/repo-conflicts.ts */
  readonly rivals: (text: string) => Script;
}

/**
 * A whole file of our own, the old one kept beside it, that goes on saying what the operator has chosen in `sources`.
 * @throws Refused (from diff) where a file of others describes the same repositories otherwise
 */
export function managedRepoFile(
  path: string,
  { sources, contentFor, rivals }: RepoFileOptions,
): Resource<RepoFileState> {
  const made = (before: string) => file(path, { content: contentFor(before), backup: true });
  const { kind, id, probe } = made('');
  const [second, third] = marks;
  return {
    kind,
    id,
    probe: {
      script: lines(
        sh`cat ${sources} 2>/dev/null; printf '\n%s\n' ${second}`,
        rivals(contentFor('')),
        sh`printf '\n%s\n' ${third}`,
        probe.script,
      ),
      parse(out) {
        const [atSecond, atThird] = [out.indexOf(`\n${second}\n`), out.indexOf(`\n${third}\n`)];
        return {
          before: out.toString('utf8', 0, atSecond),
          rivals: out.toString('utf8', atSecond + second.length + 2, atThird),
          file: probe.parse(out.subarray(atThird + third.length + 2)),
        };
      },
    },
    diff: (state, seen) => made(state.before).diff(state.file, seen),
    refuse: (state) => repoConflictError('the package mirror', state.rivals),
    apply: (host, state, seen) => made(state.before).apply(host, state.file, seen),
  };
}

const known = ['main', 'contrib', 'non-free', 'non-free-firmware'];

/** The components of Debian's archive that sources.list(5), in either of its forms, takes packages from; `main` always. */
export function parseComponents(before: string): readonly string[] {
  const words = before
    .split('\n')
    .filter((line) => /^\s*(?:deb\s|Components:)/.test(line))
    .flatMap((line) => line.replace(/#.*$/, '').split(/\s+/));
  return known.filter((name) => name === 'main' || words.includes(name));
}

/** Whether a repository of dnf.conf(5) is on: it is, unless its section says otherwise. */
export function isEnabled(before: string, repository: string): boolean {
  const section = before.split(/^\[/m).find((part) => part.startsWith(`${repository}]`));
  return section !== undefined && !/^enabled\s*=\s*(?:0|false|no|off)\s*$/im.test(section);
}
