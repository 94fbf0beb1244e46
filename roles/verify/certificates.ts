import { readExpiry } from '../../kube/certificates/pem.ts';
import { kubeletClientFile, kubeletConfig, kubeletServingFile } from '../../kube/paths.ts';
import { type Probe, sh } from '../../lib/index.ts';
import { memoize, named } from '../../lib/internal.ts';

export interface Expiry {
  readonly path: string;
  readonly until: Date;
}

const readOnce = memoize((pem: string) => ({ until: readExpiry(pem) }));

/** Reads the expiry dates of the certificates on a node, and on a worker that of its kubelet. It prints no private key. */
export const certificateExpiryProbe: Probe<readonly Expiry[]> = {
  script: named(
    'certificate-expiry',
    sh`cd /etc/kubernetes 2>/dev/null || exit 0
for f in pki/*.crt pki/etcd/*.crt etcd-client/client.crt; do
  [ ! -f "$f" ] || { echo "@@ $f"; cat "$f"; }
done
for f in admin.conf super-admin.conf controller-manager.conf scheduler.conf; do
  [ ! -f "$f" ] || { echo "@@ $f"; sed -n 's/^ *client-certificate-data: *//p' "$f" | base64 -d; }
done
if [ ! -f admin.conf ] && [ -f ${kubeletClientFile} ]; then
  echo ${`@@ ${kubeletClientFile}`}; sed -n '/BEGIN CERTIFICATE/,/END CERTIFICATE/p' ${kubeletClientFile}
fi
if [ -f ${kubeletServingFile} ] && grep -qs '^serverTLSBootstrap: true' ${kubeletConfig}; then
  echo ${`@@ ${kubeletServingFile}`}; sed -n '/BEGIN CERTIFICATE/,/END CERTIFICATE/p' ${kubeletServingFile}
fi
exit 0`,
  ),
  parse: (out) =>
    out
      .toString('utf8')
      .split(/^@@ /m)
      .slice(1)
      .flatMap((part) => {
        const end = part.indexOf('\n');
        const { until } = readOnce(part.slice(end + 1));
        return until === undefined ? [] : [{ path: part.slice(0, end), until }];
      }),
};

const day = 86_400_000;

/** Returns the certificate that expires first, with its remaining whole days. */
export function firstToExpire(all: readonly Expiry[], now: Date): (Expiry & { readonly days: number }) | undefined {
  const [first] = all.toSorted((a, b) => a.until.getTime() - b.until.getTime());
  if (first === undefined) return undefined;
  return { ...first, days: Math.floor((first.until.getTime() - now.getTime()) / day) };
}
