import { findSecurityFix, knownChecksum, type securityFixes } from '../../kube/releases/index.ts';
import type { Diagnostic } from '../../lib/index.ts';
import { isAtLeast } from '../../lib/internal.ts';

type Program = keyof typeof securityFixes;

/** The version of a program that is not installed is empty. */
export type ProgramVersions = Readonly<Record<Program, string>>;

const programs: readonly Program[] = ['containerd', 'runc'];

export interface SecurityNote extends Diagnostic {
  /** It names the release, so that a project which accepts the note still learns of the next fix. */
  readonly id: string;
}

const upgrade = '`npx konverge upgrade`';

/** Lists the known security fixes that `actual` lacks. `desired` has the versions that the vars select. */
export const listSecurityNotes = (
  actual: ProgramVersions,
  desired: ProgramVersions,
  install: string = upgrade,
): readonly SecurityNote[] =>
  programs.flatMap((key) => {
    const version = actual[key];
    const missing = version === '' ? undefined : findSecurityFix(key, version);
    if (missing === undefined) return [];
    return {
      id: `security-fix-${key}-${missing.version}`,
      message: `${key} ${version} lacks ${missing.description}`,
      fix: describeUpdate(key, isAtLeast(desired[key], version) ? desired[key] : version, install),
    };
  });

/** The vars do not tell whether the cluster exists, so the advice covers both cases. */
export const listSecurityNotesOfVars = (versions: ProgramVersions): readonly SecurityNote[] =>
  listSecurityNotes(versions, versions, `${upgrade}, or \`npx konverge site\` if there is no cluster yet`);

function describeUpdate(key: Program, version: string, install: string): string {
  const target = findSecurityFix(key, version)?.version;
  if (target === undefined) return `run ${install} to install ${version}`;
  const lock = knownChecksum(`${key}-${target}`) === undefined ? '`npx konverge lock` and ' : '';
  return `set versions.${key} to ${target}, and run ${lock}${install}`;
}
