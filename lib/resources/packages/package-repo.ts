import { badInput, refused } from '../../core/errors.ts';
import { lines, type Script, sh } from '../../script/sh.ts';
import type { Change, Probe, Resource } from '../contract.ts';
import type { PackageRepoOptions } from '../needs.ts';
import { isRenewalDue } from './key-expiry.ts';
import { type ExpiryState, expiryMark, expiryScript, parseExpiry, planRenewal, type Renewal } from './key-renewal.ts';
import { detectManager, type PackageManager, parseManager } from './package-manager.ts';
import { configureRepository, reimportKey } from './repo-apply.ts';
import { repoConflictError } from './repo-conflicts.ts';
import { type RepoLayout, repoLayout } from './repo-definition.ts';
import { checkKey, keyChange } from './repo-key.ts';

export type { AptRepository, DnfRepository, PackageRepoOptions } from '../needs.ts';
export type { RepositoryKey } from './repo-key.ts';

export interface PackageRepoState {
  readonly manager: PackageManager;
  /** metadata of exactly this repository is in the package manager's cache */
  readonly fetched: boolean;
  readonly definition: Buffer | undefined;
  readonly key: Buffer | undefined;
  /** files of others that describe the same repository otherwise, and what apt says of that; empty = none */
  readonly rivals: string;
  readonly expiry?: ExpiryState;
}

/**
 * The host's package manager knows this repository, trusts it by this key alone, and has its metadata. The definition
 * takes effect only after the repository was read and its signature found good, so a bad one never breaks the host's
 * other repositories. Metadata is fetched again only when something here changed or when there is none.
 * A key that expires within 30 days is replaced as soon as its URL has an extended copy with the same fingerprint.
 * @throws Refused when the host's package manager is not described, another file defines the repository differently, the
 * renewed key has another fingerprint, or the key has expired and was not extended
 */
export function packageRepo(name: string, options: PackageRepoOptions): Resource<PackageRepoState> {
  checkOptions(name, options);
  const layouts = { apt: repoLayout(name, 'apt', options), dnf: repoLayout(name, 'dnf', options) };
  const fitting = (manager: PackageManager): RepoLayout => {
    const layout = layouts[manager];
    if (layout !== undefined) return layout;
    throw refused(`package repository ${name}: this host has ${manager}, and nothing is said for it`, {
      fix: `describe the repository under \`${manager === 'apt' ? 'deb' : 'rpm'}\``,
    });
  };
  const renewal = ({ manager, key, expiry }: PackageRepoState): Renewal =>
    planRenewal(name, fitting(manager), key, expiry);
  const probe = repoProbe(layouts);
  return {
    kind: 'packageRepo',
    id: name,
    probe,
    diff: (state) => {
      const planned = renewal(state);
      return [...differences(state, fitting(state.manager), planned), ...planned.staleImports.values()];
    },
    refuse: (state) => repoConflictError(`package repository ${name}`, state.rivals) ?? renewal(state).refusal,
    async apply(host, state) {
      const [layout, planned] = [fitting(state.manager), renewal(state)];
      if (differences(state, layout, planned).length > 0) {
        await configureRepository(host, name, layout, planned.checkedKey);
      }
      if (!hasExpiringImport(state)) return;
      // A key that the host downloaded just now is known only by reading it back.
      const after = probe.parse((await host.run(probe.script, { what: 'read the keys of rpm' })).stdout);
      await reimportKey(host, layout, [...renewal(after).staleImports.keys()]);
    },
    needs: { repository: options },
  };
}

const hasExpiringImport = ({ expiry }: PackageRepoState): boolean =>
  expiry !== undefined && [...expiry.imported.values()].some((keys) => isRenewalDue(keys, expiry.now));

function checkOptions(name: string, { deb, rpm }: PackageRepoOptions): void {
  if (!/^[A-Za-z0-9][A-Za-z0-9._-]*$/.test(name))
    throw badInput(`not the name of a package repository: '${name}'`, {
      fix: 'use letters, digits and ._-',
    });
  if (deb === undefined && rpm === undefined)
    throw badInput(`package repository ${name}: neither deb nor rpm is given`, {
      fix: 'say where packages are, for one family at least',
    });
  for (const each of [deb, rpm]) if (each !== undefined) checkKey(name, each.key);
}

function differences(state: PackageRepoState, layout: RepoLayout, renewal: Renewal): readonly Change[] {
  const before = state.definition?.toString();
  const after = layout.definition(layout.keyPath);
  const changes: Change[] = [];
  if (before !== after) {
    changes.push({
      path: 'definition',
      ...(before === undefined ? {} : { from: 'another one' }),
      to: layout.path,
      text: { before: before ?? '', after },
    });
  }
  changes.push(...keyChange(layout.key, state.key), ...renewal.changes);
  if (changes.length === 0 && !state.fetched) changes.push({ path: 'metadata', from: 'never fetched', to: 'current' });
  return changes;
}

interface Layouts {
  readonly apt: RepoLayout | undefined;
  readonly dnf: RepoLayout | undefined;
}

const repoProbe = ({ apt, dnf }: Layouts): Probe<PackageRepoState> => ({
  script: lines(
    detectManager,
    sh`
emit() { if [ -f "$1" ]; then wc -c <"$1"; cat "$1"; else echo absent; fi; }
look() { definition=$1 key=$2; shift 2; for each; do [ -s "$each" ] && fetched=yes; done; }
rivals() { :; }
expiry() { :; }
fetched=no definition= key=
case $manager in
apt) ${lookAt(apt)} ;;
dnf) ${lookAt(dnf)} ;;
esac
echo "$fetched"; emit "$definition"; emit "$key"; rivals; expiry; exit 0`,
  ),
  parse(out) {
    const cursor = reader(out);
    const state = {
      manager: parseManager(cursor.line()),
      fetched: cursor.line() === 'yes',
      definition: cursor.blob(),
      key: cursor.blob(),
    };
    const [rivals = '', expiry] = cursor.rest().split(expiryMark);
    return { ...state, rivals, ...(expiry === undefined ? {} : { expiry: parseExpiry(expiry) }) };
  },
});

const lookAt = (layout: RepoLayout | undefined): Script =>
  layout === undefined
    ? sh`:`
    : sh`
look ${layout.path} ${layout.keyPath} ${layout.metadata}
rivals() { ${layout.rivals}
}
expiry() { ${expiryScript(layout)}
}`;

interface Reader {
  line(): string;
  blob(): Buffer | undefined;
  rest(): string;
}

/** Lines, and byte strings that follow their length. */
function reader(out: Buffer): Reader {
  let at = 0;
  const line = (): string => {
    const end = out.indexOf('\n', at);
    const text = out.toString('utf8', at, end);
    at = end + 1;
    return text.trim();
  };
  const blob = (): Buffer | undefined => {
    const size = line();
    if (size === 'absent') return undefined;
    at += Number(size);
    return out.subarray(at - Number(size), at);
  };
  return { line, blob, rest: () => out.toString('utf8', at) };
}
