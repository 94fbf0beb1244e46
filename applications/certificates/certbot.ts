// The commands that start certbot or its timer, and the limits on requests to the CA.

import { KonvergeError, type Probe, redact, refused, type Script, sh, type Writer } from '../../lib/index.ts';
import { type DesiredAcme, pathsOf } from './acme-options.ts';
import { formatNames } from './names.ts';
import { skipHook } from './reloads.ts';

/** Sets `$timer`, which Debian and EPEL name differently. */
const findTimer = sh`timer=certbot.timer
! systemctl cat certbot-renew.timer >/dev/null 2>&1 || timer=certbot-renew.timer`;

export const startTimer: Script = sh`${findTimer}
systemctl enable --now "$timer"`;

/** Whether the package's timer is enabled and active. */
export const timerProbe: Probe<boolean> = {
  script: sh`${findTimer}
systemctl is-enabled "$timer" 2>/dev/null; systemctl is-active "$timer" 2>/dev/null; :`,
  parse: (out) => out.toString() === 'enabled\nactive\n',
};

/** Let's Encrypt blocks a name after five failed validations in an hour. This leaves two for manual attempts. */
const maxFailuresPerHour = 3;
/** It issues five certificates for the same names in a week. This leaves two as well. */
const maxIssuancesPerWeek = 3;
/** A scheduled renewal holds the lock during its random delay of up to eight minutes. */
const lockSeconds = 600;
const exitCodes = { failed: 64, tooManyFailures: 65, locked: 66 };
const log = '/var/log/letsencrypt/letsencrypt.log';

/** The certificates that runs have got for the declared names within a week. */
export interface Issuances {
  readonly count: number;
  /** The last one was not seen in its place afterwards. */
  readonly isUnconfirmed: boolean;
}

/** What a CA counts as the same certificate. */
export const identityOf = ({ server, domains }: DesiredAcme): string => `${formatNames(domains)} from ${server}`;

const unconfirmedPath = (name: string): string => `${pathsOf(name).issued}/unconfirmed`;

export const confirmIssuance = (name: string): Script => sh`rm -f ${unconfirmedPath(name)}`;

export const issuancesProbe = (desired: DesiredAcme): Probe<Issuances> => ({
  script: sh`find ${pathsOf(desired.name).issued} -type f -mtime -7 -exec grep -lxF ${identityOf(desired)} {} + 2>/dev/null; :`,
  parse(out) {
    const paths = out.toString().split('\n').filter(Boolean);
    return { count: paths.length, isUnconfirmed: paths.includes(unconfirmedPath(desired.name)) };
  },
});

/** Refuses a request that would repeat one without a lasting result. `reason` says why it is needed. */
export function refuseRepetition(issuances: Issuances, name: string, reason: string): KonvergeError | undefined {
  if (!issuances.isUnconfirmed && issuances.count < maxIssuancesPerWeek) return undefined;
  const history = issuances.isUnconfirmed
    ? 'the last certificate that the CA issued for these names did not take its place'
    : `the CA has issued ${issuances.count} certificates for these names within a week`;
  return refused(`a run would ${reason}, but ${history}, and CAs limit that`, {
    fix: `find the cause in ${log} and with 'certbot certificates'; then delete the files in ${pathsOf(name).issued}`,
  });
}

/**
 * Only an attempt that found certbot's lock taken is repeated, because it has not reached the CA. certbot can also fail
 * after the issuance, and its log then has the certificate.
 */
function requestScript(desired: DesiredAcme, otherFlags: readonly string[]): Script {
  const { name, domains, email, webroot, server } = desired;
  const { failures, issued } = pathsOf(name);
  const options = Object.entries({ 'cert-name': name, domains, email, server, 'webroot-path': webroot });
  const flags = [...options.map(([flag, value]) => `--${flag}=${String(value)}`), ...otherFlags];

  return sh`(umask 022 && mkdir -p ${failures} ${issued}) && touch ${issued} || exit
[ "$(find ${failures} -type f -mmin -60 | wc -l)" -lt ${maxFailuresPerHour} ] || exit ${exitCodes.tooManyFailures}
record_issuance() { printf '%s\n' ${identityOf(desired)} | tee ${unconfirmedPath(name)} >"$(mktemp ${issued}/XXXXXX)"; }
has_logged_certificate() {
  [ ${log} -nt ${issued} ] && awk '/:certbot version: / { n = 0 } /-BEGIN CERTIFICATE-/ { n = 1 } END { exit !n }' ${log}
}
deadline=$(($(date +%s) + ${lockSeconds}))
until said=$(${skipHook} certbot certonly --non-interactive --agree-tos --no-eff-email --force-renewal \
  --disable-hook-validation --webroot ${flags} 2>&1); do
  case $said in
    *'Another instance of Certbot'*) [ "$(date +%s)" -lt "$deadline" ] || exit ${exitCodes.locked}; sleep 2 ;;
    *)
      ! has_logged_certificate || record_issuance
      printf '%s\n' "$said" | tee "$(mktemp ${failures}/XXXXXX)" >&2
      exit ${exitCodes.failed} ;;
  esac
done
record_issuance
rm -f ${failures}/*`;
}

/** Asks the CA for a certificate, once. @throws CommandFailed, Refused */
export async function requestCertificate(host: Writer, desired: DesiredAcme, flags: readonly string[]): Promise<void> {
  const { failures } = pathsOf(desired.name);
  const { code, stderr } = await host.run(requestScript(desired, flags), {
    what: 'certbot certonly, or wait for another certbot',
    okCodes: [0, ...Object.values(exitCodes)],
    timeout: lockSeconds + 300,
    reprobe: false,
  });

  if (code === exitCodes.failed) {
    throw new KonvergeError('CommandFailed', 'certbot did not get the certificate', {
      said: redact(stderr.toString().trim()),
      fix: `check that each domain leads to this host, and that its port 80 serves /.well-known/acme-challenge/ from ${desired.webroot}`,
    });
  }
  if (code === exitCodes.tooManyFailures) {
    throw refused(`${maxFailuresPerHour} requests have failed within an hour, and the CA limits failed requests`, {
      fix: `correct the errors that are saved in ${failures}, and then wait or delete those files`,
    });
  }
  if (code === exitCodes.locked)
    throw refused(`another certbot has been running for ${lockSeconds} s`, { fix: 'run again when it has ended' });
}
