import { X509Certificate } from 'node:crypto';
import { timedKubectl } from '../../kube/api/kubectl.ts';
import { appendChain } from '../../kube/certificates/authorities.ts';
import type { Certificate } from '../../kube/certificates/catalog.ts';
import { findCertificates } from '../../kube/certificates/pem.ts';
import { defaultRenewalDays, type KubeCertificatesVars } from '../../kube/certificates/vars.ts';
import { writeTempConfig } from '../../kube/kubeadm/config.ts';
import { adminConf } from '../../kube/paths.ts';
import { type Change, lines, type Probe, type Resource, type Script, sh } from '../../lib/index.ts';
import { formatCount, probeSeconds, sections } from '../../lib/internal.ts';

/** The state of one certificate on the host. */
interface CertificateStatus extends Certificate {
  /** The expiry date, or undefined if the certificate is missing or unreadable. */
  readonly expires: Date | undefined;
  /** False if a renewal was interrupted between writing the key and the certificate. */
  readonly keyFits: boolean;
  readonly serial?: string | undefined;
}

interface CertificatesState {
  /** The host's current time. */
  readonly now: Date;
  readonly statuses: readonly CertificateStatus[];
}

/** Reads certificates, including those embedded in kubeconfigs. Private keys never leave the host. */
export function certificatesProbe(certificates: readonly Certificate[]): Probe<CertificatesState> {
  const parts = certificates.map(({ path }, i) => [`certificate-${i}`, sh`show ${path}`] as const);
  const scripts: Record<string, Script> = { now: lines(defineShow, sh`date +%s`), ...Object.fromEntries(parts) };
  return sections('certificates', scripts, (output) => ({
    now: new Date(Number(output('now')) * 1000),
    statuses: certificates.map((certificate, i) => ({ ...certificate, ...parsePart(output(`certificate-${i}`)) })),
  }));
}

/** Defines `show FILE`, which prints whether the key fits, and then the certificate. */
const defineShow = sh`part() { sed -n "s/^ *$1: *//p" "$2" | base64 -d; }
show() {
  [ -f "$1" ] || return 0
  case $1 in
    *.conf) pem=$(part client-certificate-data "$1") key=$(part client-key-data "$1" | openssl pkey -pubout 2>/dev/null) ;;
    *) pem=$(cat "$1") key=$(openssl pkey -in "\${1%.crt}.key" -pubout 2>/dev/null) ;;
  esac
  fits=no
  [ -z "$key" ] || [ "$key" != "$(printf '%s\n' "$pem" | openssl x509 -noout -pubkey 2>/dev/null)" ] || fits=yes
  printf '%s\n' "$fits" "$pem"
}`;

function parsePart(part: string): Pick<CertificateStatus, 'expires' | 'keyFits' | 'serial'> {
  const [pem] = findCertificates(part);
  const keyFits = part.startsWith('yes\n');
  if (pem === undefined) return { keyFits, expires: undefined };
  const { validToDate, serialNumber } = new X509Certificate(pem);
  return { keyFits, expires: validToDate, serial: serialNumber };
}

const msPerDay = 86_400_000;

/** A lifetime other than kubeadm's default, and the kubeadm configuration that sets it. */
export interface Lifetime {
  readonly days: number;
  readonly config: string;
}

/**
 * Returns the existing certificates that expire within `days` of `since`, that do not match their key, that last
 * longer than a new one would, or that are among `forced`.
 */
export const findDueCertificates = (
  { statuses }: CertificatesState,
  since: Date,
  days: number,
  lifetime?: Lifetime,
  forced: readonly CertificateStatus[] = [],
): readonly CertificateStatus[] =>
  statuses.filter(({ path, expires, keyFits, serial }) => {
    if (expires === undefined) return false;
    if (forced.some((old) => old.path === path && old.serial === serial)) return true;
    const daysLeft = (expires.getTime() - since.getTime()) / msPerDay;
    if (!keyFits || lifetime === undefined) return !keyFits || daysLeft < Math.min(days, defaultRenewalDays());
    return daysLeft < Math.min(days, defaultRenewalDays(lifetime.days)) || daysLeft > lifetime.days + 1;
  });

/**
 * Sets `flags`. kubeadm would wait 10 s for each certificate if the API is down, and then use its default
 * configuration. With an empty kubeconfig, it uses that at once.
 */
const skipSilentApi: Script = sh`flags=
${timedKubectl({ kubeconfig: adminConf, seconds: probeSeconds })} get --raw /version >/dev/null 2>&1 </dev/null ||
  flags=--kubeconfig=/dev/null`;

/**
 * Renews the kubeadm certificates that are due, or all of them with `force`. `initial` is this run's first probe,
 * so that no certificate is renewed twice. Running components use the old certificates until they restart.
 */
export function certificatesRenewed(
  certificates: readonly Certificate[],
  initial: CertificatesState,
  { days, force }: Pick<KubeCertificatesVars, 'days' | 'force'>,
  lifetime?: Lifetime,
): Resource<CertificatesState> {
  const findDue = (state: CertificatesState): readonly CertificateStatus[] =>
    findDueCertificates(state, initial.now, days, lifetime, force === true ? initial.statuses : []);
  return {
    kind: 'certificates',
    id: 'kubeadm',
    traits: { rewrites: findDue(initial).map(({ path }) => path) },
    probe: certificatesProbe(certificates),
    diff: (state): readonly Change[] =>
      findDue(state).map(({ path, expires, keyFits }) => ({
        path,
        from: keyFits && expires !== undefined ? `expires ${expires.toISOString().slice(0, 10)}` : 'key mismatch',
        to: `renewed for ${lifetime === undefined ? 'one year' : formatCount(lifetime.days, 'day')}`,
      })),
    async apply(host, state) {
      const names = findDue(state).map(({ name }) => name);
      // Without --config, kubeadm asks the API server, and uses its default if the old certificates have expired.
      const [prepare, flags] =
        lifetime === undefined
          ? [skipSilentApi, sh`$flags`]
          : [writeTempConfig('renew'), sh`--config "$d/config.yaml"`];
      const script = sh`${prepare}
for name in ${names}; do kubeadm certs renew "$name" ${flags} </dev/null || exit 1; done
${appendChain}`;
      await host.run(script, {
        ...(lifetime && { stdin: lifetime.config }),
        what: `kubeadm certs renew ${names.join(' ')}`,
      });
    },
  };
}
