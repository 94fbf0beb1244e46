import {
  type AnyResource,
  type Change,
  edit,
  file,
  KonvergeError,
  type PriorChanges,
  pkg,
  type Resource,
  removal,
  type Subject,
  sh,
  symlink,
  type Writer,
} from '../../lib/index.ts';
import { type AcmeCertificateOptions, checkName, checkOptions, type DesiredAcme, pathsOf } from './acme-options.ts';
import {
  type AcmeState,
  acmeProbe,
  listForeignLosses,
  listKeptFlags,
  planRequest,
  planSettings,
  refuseState,
  type SettingChange,
} from './acme-plan.ts';
import { confirmIssuance, identityOf, requestCertificate, startTimer } from './certbot.ts';
import { lineageProbe, restoreLinks } from './lineage.ts';
import { applyPart, keepCopy } from './parts.ts';
import { placeholderCertificate } from './placeholder.ts';
import { assumeLoaded, describeReloads, forgetLoaded, hookContent, reloadUnits } from './reloads.ts';
import { webrootCheck } from './webroot.ts';

/** The resources that get and renew the certificate. Ensure them once the web server is running. */
export interface AcmeCertificate extends ReadonlyArray<AnyResource> {
  /** The path of the certificate with its chain, for the service's configuration. */
  readonly certificate: string;
  /** The path of its key. */
  readonly key: string;
  /** Provides a self-signed certificate at these paths until the first issuance. Ensure it before the web server. */
  readonly placeholder: readonly AnyResource[];
}

/**
 * Gets a certificate from an ACME CA with the distribution's certbot, whose timer renews it.
 * @throws BadInput for an invalid option
 * @example
 * ```ts
 * const tls = acmeCertificate('shop', {
 *   domains: ['shop.example.com'],
 *   email: 'ops@example.com',
 *   webroot: '/var/www/acme',
 *   reload: 'nginx',
 * });
 * // It names tls.certificate and tls.key, which are in /etc/ssl/acme/shop/current.
 * const site = file('/etc/nginx/conf.d/shop.conf', { from: 'shop.conf' });
 * await ensure(tls.placeholder, site, service('nginx', { running: true, reloadOn: [site] }), tls);
 * ```
 */
export function acmeCertificate(name: string, options: AcmeCertificateOptions): AcmeCertificate {
  const desired = checkOptions(name, options);
  const { link } = pathsOf(name);

  return Object.assign([pkg('certbot'), webrootCheck(desired), issuedCertificate(desired)], {
    certificate: `${link}/fullchain.pem`,
    key: `${link}/privkey.pem`,
    placeholder: [pkg('openssl'), placeholderCertificate(name, desired.domains)],
  });
}

/**
 * Deletes an ACME certificate with its keys, its hook and its placeholder, without revoking it. No service may still name it.
 * @throws BadInput for an invalid name
 * @example
 * ```ts
 * await ensure(acmeCertificateAbsent('shop'));
 * ```
 */
export function acmeCertificateAbsent(name: string): Resource<boolean> {
  checkName('acmeCertificateAbsent', name);
  const { renewal, hook, own } = pathsOf(name);

  return {
    kind: 'acmeCertificateAbsent',
    id: name,
    traits: { absentSubjects: [subjectOf(name)] },
    manages: { [`acmeCertificate ${name}`]: 'absent' },
    probe: {
      script: sh`if [ -e ${renewal} ] || [ -e ${hook} ] || [ -e ${own} ]; then echo present; fi`,
      parse: (out) => out.length > 0,
    },
    diff: (isPresent) => (isPresent ? [{ path: 'delete the certificate and its keys' }] : []),
    async apply(host) {
      const script = sh`[ ! -e ${renewal} ] || certbot delete --non-interactive --cert-name ${name} || exit
rm -f ${hook} || exit
${removal}
remove_tree ${own}`;
      await host.run(script, { what: 'certbot delete' });
    },
  };
}

const subjectOf = (name: string): Subject => ({
  type: 'acmeCertificate',
  name,
  path: pathsOf(name).renewal,
  removal: `acmeCertificateAbsent('${name}')`,
});

function issuedCertificate(desired: DesiredAcme): Resource<AcmeState> {
  const { name, webroot } = desired;
  const { live, link } = pathsOf(name);

  const self: Resource<AcmeState> = {
    kind: 'acmeCertificate',
    id: name,
    traits: { subjects: [subjectOf(name)] },
    manages: { [`acmeCertificate ${name}`]: identityOf(desired) },
    probe: {
      ...acmeProbe(desired),
      notifies: (state) => changesCertificate(state, desired),
      faults: ({ reloads }) => describeReloads(reloads, desired),
    },
    needsRoot: () => sh`echo "only root can read and change certbot's files"; exit 64`,
    refuse: (state) => refuseState(state, desired),
    diff: (state, prior) => listChanges(state, desired, listPendingUnits(state, desired, prior.changed(self))),
    async apply(host, state, prior) {
      if (!state.hasWebroot) await host.run(sh`umask 022 && mkdir -p ${webroot}`, { what: `create ${webroot}` });
      await prepareRenewals(host, state, desired, prior);
      if (planRequest(state, desired) !== undefined) await issue(host, state, desired);
      if (state.link !== live) {
        await host.run(forgetLoaded(name), { what: 'record the pending reload', reprobe: false });
        await symlink(link, live).apply(withoutProbes(host), { type: 'absent' }, prior);
      }
      if (!state.isScheduled) await host.run(startTimer, { what: "start certbot's timer", reprobe: false });

      const units = listPendingUnits(state, desired, prior.changed(self));
      if (units.length > 0) await host.run(reloadUnits(name, units), { what: `reload ${units.join(', ')}` });
    },
  };
  return self;
}

/** The probe waits for a server that presents an earlier certificate, which is pointless before its reload. */
const withoutProbes = (host: Writer): Writer => ({
  host: host.host,
  upload: (localPath, remotePath) => host.upload(localPath, remotePath),
  note: (text, id) => host.note?.(text, id),
  run: (script, options) => host.run(script, { ...options, reprobe: false }),
});

/** Whether services will find another certificate behind the link. */
const changesCertificate = (state: AcmeState, desired: DesiredAcme): boolean =>
  planRequest(state, desired) !== undefined || state.link !== pathsOf(desired.name).live;

const predatesRecords = ({ reloads }: AcmeState): boolean => reloads.hook === '' && !reloads.hasRecords;

/** A server that still presents an earlier certificate after this run's reload is a fault, and no further change. */
function listPendingUnits(state: AcmeState, desired: DesiredAcme, hasReloaded: boolean): readonly string[] {
  if (changesCertificate(state, desired) || (state.reloads.outdatedAt !== '' && !hasReloaded)) return desired.units;
  return predatesRecords(state) ? [] : state.reloads.unrecorded;
}

function listChanges(state: AcmeState, desired: DesiredAcme, units: readonly string[]): readonly Change[] {
  const { live, link, hook, renewal } = pathsOf(desired.name);
  return [
    state.hasWebroot ? undefined : { path: `create directory ${desired.webroot}` },
    listForeignLosses(state, desired).length > 0 ? { path: `back up ${renewal} (not written by konverge)` } : undefined,
    state.lineage.type === 'unlinked' ? { path: `restore certbot's links in ${live}` } : undefined,
    ...planSettings(state, desired).map(({ path, from, to }) => ({ path, from, to })),
    state.reloads.hook === hookContent(desired) ? undefined : { path: `write the deploy hook ${hook}` },
    planRequest(state, desired),
    state.link === live ? undefined : { path: `link ${link} to ${live}` },
    state.isScheduled ? undefined : { path: "enable and start certbot's timer" },
    units.length > 0 ? { path: `reload ${units.join(', ')}` } : undefined,
  ].filter((change) => change !== undefined);
}

/** The hook comes last, because it marks a foreign certificate as adopted. */
async function prepareRenewals(
  writer: Writer,
  state: AcmeState,
  desired: DesiredAcme,
  prior: PriorChanges,
): Promise<void> {
  const host = withoutProbes(writer);
  const { renewal, hook } = pathsOf(desired.name);
  const settings = planSettings(state, desired);
  const content = hookContent(desired);

  if (listForeignLosses(state, desired).length > 0) await keepCopy(host, renewal, prior);
  if (state.lineage.type === 'unlinked')
    await host.run(restoreLinks(desired.name), { what: "restore certbot's links" });
  if (predatesRecords(state)) await host.run(assumeLoaded(desired), { what: 'record the loaded certificate' });
  if (settings.length > 0) await applyPart(host, editSettings(renewal, settings), prior);
  if (state.reloads.hook !== content)
    await applyPart(host, file(hook, { content, mode: 0o755, owner: 'root', group: 'root' }), prior);
}

/** Deletes the lines of these keys, and writes their values at the start of the section. */
function editSettings(path: string, changes: readonly SettingChange[]): AnyResource {
  const values = new Map(changes.flatMap(({ keys }) => Object.entries(keys)));
  const added = [...values].flatMap(([key, value]) => (value === undefined ? [] : `${key} = ${value}`));

  function each(line: string): string | undefined {
    if (/^\s*\[\s*renewalparams\s*\]/.test(line)) return [line, ...added].join('\n');
    return values.has(line.replace(/=.*/, '').trim()) ? undefined : line;
  }
  return edit(path, { name: 'settings for renewals', each });
}

/** Until the new certificate has been seen in its place, the next runs request no other. */
async function issue(host: Writer, state: AcmeState, desired: DesiredAcme): Promise<void> {
  await requestCertificate(host, desired, listKeptFlags(state, desired));

  const probe = lineageProbe(desired.name);
  const { stdout } = await host.run(probe.script, { what: 'read the new certificate', reprobe: false, secret: true });
  const remaining = planRequest({ ...state, lineage: probe.parse(stdout) }, desired);
  if (remaining !== undefined) {
    const message = `the CA has issued a certificate, but a run would again ${remaining.path}; further requests are refused`;
    throw new KonvergeError('DidNotConverge', message, {
      fix: `check /etc/letsencrypt/cli.ini, ${pathsOf(desired.name).renewal} and 'certbot certificates'`,
    });
  }
  await host.run(confirmIssuance(desired.name), { what: 'record the new certificate', reprobe: false });
}
