import {
  type AnyResource,
  type Context,
  defineRole,
  file,
  lines,
  pkg,
  type Resource,
  type Script,
  sh,
  takeover,
} from '../../lib/index.ts';
import {
  aptConflictsScript,
  composedSecret,
  dnfConflictsScript,
  protectUrlCredentials,
  repoConflictError,
  rootFile,
} from '../../lib/internal.ts';
import { type Kept, nothingKept, readKeptAptRepos, readKeptDnfRepos } from './kept-repos.ts';
import { debianComponents, isEnabledSection } from './other-repos.ts';
import { packages } from './packages.ts';
import { type PackageReposVars, packageReposVars } from './vars.ts';

/** Points the distribution's repositories at a mirror, if one is set, and installs the packages that a node needs. */
export const packageRepos = defineRole({
  name: 'package-repos',
  dir: import.meta.dirname,
  vars: packageReposVars,
  async run(context, vars) {
    const { facts, ensure } = context;
    // Write complete files. Editing them in place would overwrite the backup of the original on a second run.
    const repositories = await (facts.os.family === 'rhel' ? rockyMirror(context, vars) : debianMirror(context, vars));
    await ensure(...repositories, pkg([...packages[facts.os.family], ...vars.extra]));
  },
});

async function rockyMirror(
  context: Context,
  { rocky, frozen, direct = false, takeOver }: PackageReposVars,
): Promise<readonly AnyResource[]> {
  const { facts, note, template } = context;
  if (rocky === undefined) return [];
  if (facts.os.id !== 'rocky') {
    note(`the package mirror is for Rocky Linux, so the repositories of this ${facts.os.id} host are left unchanged`);
    return [];
  }

  // Replace the files that rocky-repos installs: if two files define a repository, dnf uses only the first.
  const [base, extras] = ['/etc/yum.repos.d/rocky.repo', '/etc/yum.repos.d/rocky-extras.repo'] as const;
  const [keptInBase = nothingKept, keptInExtras = nothingKept] = await readKeptDnfRepos(
    context,
    [base, extras],
    frozen,
  );

  const extrasFile = file(extras, {
    ...rootFile,
    ...withKept(template('rocky-extras.repo.ejs', { rocky, direct, ...facts.os }), keptInExtras),
  });
  const baseContent = (before: string): string =>
    template('rocky.repo.ejs', { rocky, direct, crb: isEnabled(before, 'crb'), ...facts.os });
  // Other URLs are no reason to refuse, because the mirror is meant to replace them.
  const edited = [
    ...(keptInBase.losesSettings === true
      ? [file(base, { ...rootFile, ...withKept(baseContent(''), keptInBase) })]
      : []),
    ...(keptInExtras.losesSettings === true ? [extrasFile] : []),
  ];

  return [
    ...(edited.length > 0 ? [takeover('package-repos', { of: edited, allow: takeOver })] : []),
    // EPEL requires CRB, so keep it enabled if it was.
    managedRepoFile(base, {
      sources: [base],
      contentFor: baseContent,
      kept: keptInBase,
      findConflicts: () => dnfConflictsScript(base, ['baseos', 'appstream', 'crb']),
    }),
    extrasFile,
  ];
}

async function debianMirror(context: Context, vars: PackageReposVars): Promise<readonly AnyResource[]> {
  const { facts, note, template } = context;
  const { debian, debianSecurity, frozen } = vars;
  if (debian === undefined) return [];
  if (facts.os.id !== 'debian') {
    note(`the package mirror is for Debian, so the repositories of this ${facts.os.id} host are left unchanged`);
    return [];
  }

  // By convention, mirrors serve the security archive under this name.
  const security = debianSecurity ?? `${debian}-security`;
  const [list, sources] = ['/etc/apt/sources.list', '/etc/apt/sources.list.d/debian.sources'] as const;
  const [keptInList = nothingKept, keptInSources = nothingKept] = await readKeptAptRepos(
    context,
    [list, sources],
    [debian, security],
    frozen,
  );

  return [
    // Without the certificates, apt could not even fetch them from an https mirror.
    ...([debian, security].some((url) => url.startsWith('https:')) ? [pkg('ca-certificates')] : []),
    // Keep the host's components: firmware and microcode updates come from non-free-firmware.
    managedRepoFile(sources, {
      sources: [list, sources],
      contentFor: (before) =>
        template('debian.sources.ejs', {
          debian,
          debianSecurity: security,
          frozen,
          components: parseComponents(before).join(' '),
          ...facts.os,
        }),
      kept: keptInSources,
      findConflicts: (text) => aptConflictsScript({ path: sources, text, uris: [debian, security], besideMain: false }),
    }),
    file(list, { ...rootFile, ...withKept(template('sources.list.ejs', {}), keptInList) }),
  ];
}

/** Returns the options of a replaced file. Text that was private stays so. */
function withKept(own: string, { text, privateMode }: Kept): Parameters<typeof file>[1] {
  const options = { ...protectUrlCredentials(own + text), backup: true };
  if (privateMode === undefined) return options;
  return { mode: privateMode, ...options, content: composedSecret(own + text) };
}

type FileProbe = ReturnType<typeof file> extends Resource<infer State> ? State : never;

interface RepoFileState {
  /** The current content of the `sources` files. */
  readonly before: string;
  /** The output of the `findConflicts` script. */
  readonly conflicts: string;
  readonly file: FileProbe;
}

const conflictsSeparator = '# conflicting files';
const fileSeparator = '# managed file';

interface RepoFileOptions {
  /** Files that have defined these repositories so far. */
  readonly sources: readonly string[];
  readonly contentFor: (before: string) => string;
  /** The third-party repositories that follow that content. */
  readonly kept: Kept;
  /** Returns a script that lists other files which conflict with `text`. */
  readonly findConflicts: (text: string) => Script;
}

/**
 * Replaces a repository file and keeps a backup. The operator's choices in `sources` carry over to the new content.
 * Refuses if another file defines the same repositories differently.
 */
function managedRepoFile(
  path: string,
  { sources, contentFor, kept, findConflicts }: RepoFileOptions,
): Resource<RepoFileState> {
  const buildFile = (before: string) => file(path, { ...rootFile, ...withKept(contentFor(before), kept) });
  const { kind, id, probe } = buildFile('');
  return {
    kind,
    id,
    traits: { paths: 'write' },
    probe: {
      script: lines(
        sh`cat ${sources} 2>/dev/null; printf '\n%s\n' ${conflictsSeparator}`,
        findConflicts(contentFor('')),
        sh`printf '\n%s\n' ${fileSeparator}`,
        probe.script,
      ),
      parse(out) {
        const conflictsStart = out.indexOf(`\n${conflictsSeparator}\n`);
        const fileStart = out.indexOf(`\n${fileSeparator}\n`);
        return {
          before: out.toString('utf8', 0, conflictsStart),
          conflicts: out.toString('utf8', conflictsStart + conflictsSeparator.length + 2, fileStart),
          file: probe.parse(out.subarray(fileStart + fileSeparator.length + 2)),
        };
      },
    },
    diff: (state, prior) => buildFile(state.before).diff(state.file, prior),
    refuse: (state) => repoConflictError('the package mirror', state.conflicts),
    apply: (host, state, prior) => buildFile(state.before).apply(host, state.file, prior),
  };
}

/** Returns the Debian components that either sources.list(5) format enables. `main` is always included. */
function parseComponents(before: string): readonly string[] {
  const words = before
    .split('\n')
    .filter((line) => /^\s*(?:deb\s|Components:)/.test(line))
    .flatMap((line) => line.replace(/#.*$/, '').split(/\s+/));
  return debianComponents.filter((name) => name === 'main' || words.includes(name));
}

/** Whether a dnf.conf(5) repository is enabled, which is the default for a section that exists. */
function isEnabled(before: string, repository: string): boolean {
  const section = before.split(/^\[/m).find((part) => part.startsWith(`${repository}]`));
  return section !== undefined && isEnabledSection(section);
}
