import { X509Certificate } from 'node:crypto';
import { type Change, type Probe, type Resource, sh } from '../../lib/index.ts';
import type { Certificate } from './catalog.ts';

/** One certificate as it lies on the host. */
export interface CertificateStatus extends Certificate {
  /** undefined = there is none that can be read */
  readonly until: Date | undefined;
  /** false: the run that made it died between the key and the certificate */
  readonly keyFits: boolean;
}

export interface CertificatesState {
  /** by the host's own clock */
  readonly now: Date;
  readonly found: readonly CertificateStatus[];
}

/** Reads certificates, those inside kubeconfigs too. Of the private keys nothing leaves the host. */
export function certificatesProbe(certificates: readonly Certificate[]): Probe<CertificatesState> {
  const paths = certificates.map(({ path }) => path);
  return {
    script: sh`echo "now $(date +%s)"
part() { sed -n "s/^ *$1: *//p" "$2" | base64 -d; }
for f in ${paths}; do
  [ -f "$f" ] || continue
  case $f in
    *.conf) pem=$(part client-certificate-data "$f") key=$(part client-key-data "$f" | openssl pkey -pubout 2>/dev/null) ;;
    *) pem=$(cat "$f") key=$(openssl pkey -in "\${f%.crt}.key" -pubout 2>/dev/null) ;;
  esac
  fits=no
  [ -z "$key" ] || [ "$key" != "$(printf '%s\n' "$pem" | openssl x509 -noout -pubkey 2>/dev/null)" ] || fits=yes
  printf '@@ %s %s\n%s\n' "$f" "$fits" "$pem"
done`,
    parse(out) {
      const [first = '', ...parts] = out.toString('utf8').split(/^@@ /m);
      const seen = new Map(parts.map((part) => [part.split(' ', 1)[0], part]));
      return {
        now: new Date(Number(first.slice('now '.length)) * 1000),
        found: certificates.map((each) => ({ ...each, ...readPart(seen.get(each.path) ?? '') })),
      };
    },
  };
}

function readPart(part: string): Pick<CertificateStatus, 'until' | 'keyFits'> {
  const [pem] = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/.exec(part) ?? [];
  const keyFits = part.split('\n', 1)[0]?.endsWith(' yes') === true;
  return { keyFits, until: pem === undefined ? undefined : new Date(new X509Certificate(pem).validTo) };
}

const day = 86_400_000;

/** Those that are to be made anew: fewer than `days` left at `since`, or without their key. One that is not there is none of ours. */
export const findDueCertificates = (
  { found }: CertificatesState,
  since: Date,
  days: number,
): readonly CertificateStatus[] =>
  found.filter(
    ({ until, keyFits }) => until !== undefined && (!keyFits || until.getTime() < since.getTime() + days * day),
  );

/**
 * Each certificate of kubeadm has `days` left, counted from `since`, when this run first looked: what is renewed in it is not
 * renewed again. What runs goes on with the old ones until it restarts.
 */
export function certificatesRenewed(
  certificates: readonly Certificate[],
  since: Date,
  days: number,
): Resource<CertificatesState> {
  return {
    kind: 'certificates',
    id: 'of kubeadm',
    probe: certificatesProbe(certificates),
    diff: (state): readonly Change[] =>
      findDueCertificates(state, since, days).map(({ path, until, keyFits }) => ({
        path,
        from: keyFits && until !== undefined ? `until ${until.toISOString().slice(0, 10)}` : 'without its private key',
        to: 'a year',
      })),
    async apply(host, state) {
      const names = findDueCertificates(state, since, days).map(({ name }) => name);
      await host.run(sh`for name in ${names}; do kubeadm certs renew "$name" </dev/null || exit 1; done`, {
        what: `kubeadm certs renew ${names.join(' ')}`,
      });
    },
  };
}
