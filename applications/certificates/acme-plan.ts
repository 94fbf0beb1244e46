// Compares what certbot and the units have with the declaration of an ACME certificate.

import { type Change, fault, type KonvergeError, type Probe, refused, refuseFault, sh } from '../../lib/index.ts';
import { type DesiredAcme, pathsOf } from './acme-options.ts';
import { type Issuances, issuancesProbe, refuseRepetition, timerProbe } from './certbot.ts';
import { type Lineage, lineageProbe, type StoredLineage } from './lineage.ts';
import { formatNames, namesOf } from './names.ts';
import { daysLeft, expiryDate, lifetimeInDays } from './pem.ts';
import { type ReloadState, reloadProbe } from './reloads.ts';
import { deployHookOf, keptFlags, webrootOf } from './renewal-file.ts';
import { joinSections, splitSections } from './sections.ts';

export interface AcmeState {
  readonly lineage: Lineage;
  readonly reloads: ReloadState;
  readonly issuances: Issuances;
  readonly isScheduled: boolean;
  /** The target of the link through which services read the certificate. */
  readonly link: string;
  readonly hasWebroot: boolean;
  /** Whether a run has started certbot for this name. */
  readonly wasRequested: boolean;
  /** The controller's time. */
  readonly now: number;
}

/** A change of the renewal file. A key without a value is deleted. */
export interface SettingChange extends Change {
  readonly keys: Readonly<Record<string, string | undefined>>;
  /** Set if it replaces what the certificate's owner has chosen. */
  readonly replaces?: true;
}

/** certbot renews with about a third of the lifetime left. With half of that, its renewals have been failing. */
const overdueShare = 1 / 6;
/** Differs from the separator of the probes that are joined. */
const level = 'acme';

export function acmeProbe(desired: DesiredAcme): Probe<AcmeState> {
  const { link, failures } = pathsOf(desired.name);
  const [lineage, reloads, issuances] = [lineageProbe(desired.name), reloadProbe(desired), issuancesProbe(desired)];
  const scripts = [
    ...[lineage, reloads, issuances, timerProbe].map(({ script }) => script),
    sh`readlink -n ${link} || :`,
    sh`[ ! -d ${desired.webroot} ] || echo yes`,
    sh`[ ! -d ${failures} ] || echo yes`,
  ];

  function parse(out: Buffer): AcmeState {
    const [stored = '', loaded = '', issued = '', timer = '', target = '', webroot, requested] = splitSections(
      out,
      level,
    );
    return {
      lineage: lineage.parse(Buffer.from(stored)),
      reloads: reloads.parse(Buffer.from(loaded)),
      issuances: issuances.parse(Buffer.from(issued)),
      isScheduled: timerProbe.parse(Buffer.from(timer)),
      link: target,
      hasWebroot: Boolean(webroot),
      wasRequested: Boolean(requested),
      now: Date.now(),
    };
  }
  return { script: joinSections(scripts, level), parse };
}

const storedIn = ({ lineage }: AcmeState): StoredLineage | undefined => ('settings' in lineage ? lineage : undefined);

/** Releases up to 0.22 stored the command itself as the hook. With other units, it may be somebody else's. */
function isOwnHook(hook: string, state: AcmeState, { name, units }: DesiredAcme): boolean {
  const [, named] = /^systemctl try-reload-or-restart ([\w.:@ -]+)$/.exec(hook) ?? [];
  if (named === undefined) return hook === pathsOf(name).hook;
  return (state.wasRequested && state.reloads.hook === '') || named.split(' ').every((unit) => units.includes(unit));
}

/** Whether somebody else has requested the certificate, and konverge has not adopted it yet. */
function isForeign(state: AcmeState, desired: DesiredAcme): boolean {
  const stored = storedIn(state);
  if (stored === undefined || state.reloads.hook !== '') return false;
  return !isOwnHook(deployHookOf(stored.settings) ?? '', state, desired);
}

/** Says why the stored certificate is not the declared one, apart from its age. */
function findDifference(stored: StoredLineage, desired: DesiredAcme): string | undefined {
  if (stored.certificate === undefined) return 'it is damaged';
  const names = formatNames(namesOf(stored.certificate));
  const server = stored.settings.params.get('server');

  if (names !== formatNames(desired.domains)) return `it is for ${names}`;
  if (server !== desired.server) return `it is from ${server ?? 'an unknown server'}`;
  if (!stored.hasItsKey) return 'it does not match its key';
  return stored.hasAccount ? undefined : 'certbot has lost the account that renews it';
}

/** Returns undefined if no new certificate is needed. */
export function planRequest(state: AcmeState, desired: DesiredAcme): Change | undefined {
  const stored = storedIn(state);
  const to = formatNames(desired.domains);
  const replace = (reason: string): Change => ({ path: `request a new certificate (${reason})`, to });
  if (stored === undefined) return { path: `request a certificate from ${new URL(desired.server).host}`, to };

  const difference = findDifference(stored, desired);
  if (difference !== undefined) return replace(difference);

  const { certificate: current } = stored;
  if (current === undefined || daysLeft(current, state.now) >= lifetimeInDays(current) * overdueShare) return undefined;
  return replace(`certbot has not renewed it, and it is valid until ${expiryDate(current)}`);
}

/** These need no new certificate. certbot before 2.3 saves settings only with one, so the file is edited. */
export function planSettings(state: AcmeState, desired: DesiredAcme): readonly SettingChange[] {
  const { settings } = storedIn(state) ?? {};
  if (settings === undefined) return [];
  const { name, domains, webroot } = desired;
  const changes: SettingChange[] = [];

  const authenticator = settings.params.get('authenticator');
  if (authenticator !== 'webroot') {
    const keys = { authenticator: 'webroot', pref_challs: undefined };
    changes.push({ path: 'authenticator for renewals', from: authenticator, to: 'webroot', keys, replaces: true });
  }

  const other = domains.find((domain) => webrootOf(settings, domain) !== webroot);
  if (other !== undefined) {
    const mapped = Object.fromEntries(domains.map((domain) => [domain, undefined]));
    const keys = { ...mapped, webroot_path: `${webroot},` };
    changes.push({ path: 'webroot for renewals', from: webrootOf(settings, other), to: webroot, keys, replaces: true });
  }

  if (settings.params.get('autorenew')?.toLowerCase() === 'false')
    changes.push({ path: 'turn on automatic renewals', keys: { autorenew: undefined }, replaces: true });

  // Named here, the hook also runs with --no-directory-hooks. certbot does not run it twice.
  const [hook, { hook: ownHook }] = [deployHookOf(settings), pathsOf(name)];
  if (hook === undefined || (hook !== ownHook && isOwnHook(hook, state, desired)))
    changes.push({ path: 'deploy hook for renewals', from: hook, to: ownHook, keys: { renew_hook: ownHook } });
  return changes;
}

/** Lists what would be replaced of a foreign certificate. Adding the hook to it replaces nothing. */
export function listForeignLosses(state: AcmeState, desired: DesiredAcme): readonly string[] {
  const stored = storedIn(state);
  if (stored === undefined || !isForeign(state, desired)) return [];
  const settings = planSettings(state, desired).filter(({ replaces }) => replaces);
  return [
    findDifference(stored, desired) ?? [],
    settings.map(({ path, from, to }) =>
      to === undefined ? 'its renewals are off' : `its ${path} is ${from ?? 'not set'}`,
    ),
  ].flat();
}

/** The flags with which a request keeps the stored settings that the declaration does not determine. */
export function listKeptFlags(state: AcmeState, desired: DesiredAcme): readonly string[] {
  const stored = storedIn(state);
  const { hook: ownHook } = pathsOf(desired.name);
  if (stored === undefined) return [`--deploy-hook=${ownHook}`];

  const { params } = stored.settings;
  const hook = deployHookOf(stored.settings) ?? ownHook;
  const account = stored.hasAccount && params.get('server') === desired.server ? params.get('account') : undefined;
  return [
    `--deploy-hook=${isOwnHook(hook, state, desired) ? ownHook : hook}`,
    ...(account === undefined ? [] : [`--account=${account}`]),
    ...keptFlags(stored.settings),
  ];
}

export function refuseState(state: AcmeState, desired: DesiredAcme): KonvergeError | undefined {
  const { name } = desired;
  const { live, archive, renewal } = pathsOf(name);
  if (state.lineage.type === 'broken') {
    return refused(`certbot cannot renew ${name}: ${state.lineage.problem}`, {
      fix: `restore /etc/letsencrypt from a backup; or move ${renewal}, ${live} and ${archive} away, so that the next run requests a new certificate`,
    });
  }

  const { params } = storedIn(state)?.settings ?? {};
  if (params?.get('authenticator') === 'standalone' && /\bstop\b/.test(params.get('pre_hook') ?? '')) {
    return refused(`the pre_hook of ${name} stops a program for certbot's own web server, but a webroot needs yours`, {
      fix: `delete pre_hook, and the post_hook that undoes it, from ${renewal}`,
    });
  }

  const request = planRequest(state, desired);
  return refuseForeign(state, desired) ?? (request && refuseRepetition(state.issuances, name, request.path));
}

function refuseForeign(state: AcmeState, desired: DesiredAcme): KonvergeError | undefined {
  const losses = listForeignLosses(state, desired);
  if (losses.length === 0 || desired.takeOver) return undefined;
  return refuseFault(
    fault('foreign-file', {
      message: `certbot has a certificate ${desired.name} that konverge did not request, and that differs: ${losses.join('; ')}`,
      fix: 'declare it as it is, use another name, or set takeOver: true, which keeps a copy of its settings',
    }),
  );
}
