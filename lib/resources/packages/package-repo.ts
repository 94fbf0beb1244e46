import { badInput, refused } from '../../core/errors.ts';
import { assertNoMask } from '../../core/secret-mask.ts';
import { type Script, sh } from '../../script/sh.ts';
import type { Change, Probe, Resource } from '../contract.ts';
import type { PackageRepoOptions } from '../needs.ts';
import { isRenewalDue } from './key-expiry.ts';
import { type ExpiryState, expiryMarker, expiryScript, parseExpiry, planRenewal, type Renewal } from './key-renewal.ts';
import { detectManager, type PackageManager, parseManager } from './package-manager.ts';
import { configureRepository, reimportKey } from './repo-apply.ts';
import { repoConflictError } from './repo-conflicts.ts';
import {
  aptLayout,
  checkKey,
  checkRepoName,
  dnfLayout,
  isPrivate,
  keyChange,
  type RepoLayout,
} from './repo-definition.ts';

export interface PackageRepoState {
  readonly manager: PackageManager;
  /** True if the package manager has cached metadata for this exact repository. */
  readonly fetched: boolean;
  /** True if the definition must be private but every user can read it. */
  readonly exposed?: boolean;
  readonly definition: Buffer | undefined;
  readonly key: Buffer | undefined;
  /** The output of the conflict script. Empty if no other file defines the repository differently. */
  readonly conflicts: string;
  readonly expiry?: ExpiryState;
}

/**
 * Configures a package repository with its own signing key, and fetches its metadata. The definition is installed only
 * after the repository has been read and its signature verified, so a bad one never breaks the host's other
 * repositories. Metadata is fetched again only if the definition or key changed, or if it is missing. A key that
 * expires within 30 days is replaced once its URL has an extended copy with the same fingerprint.
 * @throws Refused if there is no definition for the host's package manager, another file defines the repository
 * differently, the renewed key has a different fingerprint, or the key has expired and was not extended
 */
export function packageRepo(name: string, options: PackageRepoOptions): Resource<PackageRepoState> {
  checkOptions(name, options);
  const layouts = {
    apt: options.deb && aptLayout(name, options.deb),
    dnf: options.rpm && dnfLayout(name, options.rpm),
  };
  const selectLayout = (manager: PackageManager): RepoLayout => {
    const layout = layouts[manager];
    if (layout !== undefined) return layout;
    throw refused(`package repository ${name} has no definition for ${manager}, which this host uses`, {
      fix: `define the repository under \`${manager === 'apt' ? 'deb' : 'rpm'}\``,
    });
  };
  const renewal = ({ manager, key, expiry }: PackageRepoState): Renewal =>
    planRenewal(name, selectLayout(manager), key, expiry);
  const probe = repoProbe(layouts.apt, layouts.dnf);
  return {
    kind: 'packageRepo',
    id: name,
    probe,
    diff: (state) => {
      const planned = renewal(state);
      return [...repoChanges(state, selectLayout(state.manager), planned), ...planned.staleImports.values()];
    },
    refuse: (state) => repoConflictError(`package repository ${name}`, state.conflicts) ?? renewal(state).refusal,
    async apply(host, state) {
      const [layout, planned] = [selectLayout(state.manager), renewal(state)];
      if (repoChanges(state, layout, planned).length > 0) {
        await configureRepository(host, name, layout, planned.checkedKey);
      }
      if (!hasExpiringImport(state)) return;
      // The host may have just downloaded a new key, so read it back.
      const after = probe.parse((await host.run(probe.script, { what: 'read the rpm keys' })).stdout);
      await reimportKey(host, layout, [...renewal(after).staleImports.keys()]);
    },
    needs: { repository: options },
  };
}

const hasExpiringImport = ({ expiry }: PackageRepoState): boolean =>
  expiry !== undefined && [...expiry.imported.values()].some((keys) => isRenewalDue(keys, expiry.now));

function checkOptions(name: string, { deb, rpm }: PackageRepoOptions): void {
  assertNoMask(`package repository ${name}`, { deb, rpm });
  checkRepoName(name);
  if (deb === undefined && rpm === undefined)
    throw badInput(`package repository ${name}: neither deb nor rpm is set`, { fix: 'set deb, rpm or both' });
  for (const repository of [deb, rpm]) if (repository !== undefined) checkKey(name, repository.key);
}

function repoChanges(state: PackageRepoState, layout: RepoLayout, renewal: Renewal): readonly Change[] {
  const before = state.definition?.toString();
  const after = layout.definition(layout.keyPath);
  const changes: Change[] = [];
  if (before !== after) {
    const path = `${before === undefined ? 'create' : 'update'} ${layout.path}`;
    changes.push({ path, text: { before: before ?? '', after } });
  }
  if (state.exposed === true) changes.push({ path: `make ${layout.path} readable only by root` });
  changes.push(...keyChange(layout.key, state.key), ...renewal.changes);
  if (changes.length === 0 && !state.fetched) changes.push({ path: 'fetch metadata' });
  return changes;
}

const repoProbe = (apt: RepoLayout | undefined, dnf: RepoLayout | undefined): Probe<PackageRepoState> => ({
  script: sh`${detectManager}
emit() { if [ -f "$1" ]; then wc -c <"$1"; cat "$1"; else echo absent; fi; }
select_repo() { definition=$1 key=$2; shift 2; for file; do [ -s "$file" ] && fetched=yes; done; }
conflicts() { :; }
expiry() { :; }
fetched=no exposed= definition= key=
case $manager in
apt) ${layoutScript(apt)} ;;
dnf) ${layoutScript(dnf)} ;;
esac
echo "$fetched $exposed"; emit "$definition"; emit "$key"; conflicts; expiry; exit 0`,
  parse(out) {
    const cursor = createReader(out);
    const manager = parseManager(cursor.line());
    const [fetched, exposed] = cursor.line().split(' ');
    const state = {
      manager,
      fetched: fetched === 'yes',
      ...(exposed === undefined ? {} : { exposed: true }),
      definition: cursor.blob(),
      key: cursor.blob(),
    };
    const [conflicts = '', expiry] = cursor.rest().split(expiryMarker);
    return { ...state, conflicts, ...(expiry === undefined ? {} : { expiry: parseExpiry(expiry) }) };
  },
});

const layoutScript = (layout: RepoLayout | undefined): Script =>
  layout === undefined
    ? sh`:`
    : sh`
select_repo ${layout.path} ${layout.keyPath} ${layout.metadata}
${isPrivate(layout) ? sh`exposed=$(find "$definition" -perm -004 2>/dev/null)` : sh``}
conflicts() { ${layout.conflicts}
}
expiry() { ${expiryScript(layout)}
}`;

/** Reads lines and length-prefixed byte strings from probe output. */
function createReader(out: Buffer) {
  let offset = 0;
  const line = (): string => {
    const end = out.indexOf('\n', offset);
    const text = out.toString('utf8', offset, end);
    offset = end + 1;
    return text.trim();
  };
  const blob = (): Buffer | undefined => {
    const size = line();
    if (size === 'absent') return undefined;
    offset += Number(size);
    return out.subarray(offset - Number(size), offset);
  };
  return { line, blob, rest: () => out.toString('utf8', offset) };
}
