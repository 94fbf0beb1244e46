import { createPublicKey, hash } from 'node:crypto';
import { posix } from 'node:path';
import {
  badInput,
  type Change,
  type Fault,
  fault,
  file,
  type KonvergeError,
  lines,
  type Resource,
  refused,
  refuseFault,
  type Script,
  sh,
  type Writer,
  withBatchedWrite,
} from '../../lib/index.ts';
import { type CertificateAuthority, readAuthority, type Signer } from './authority.ts';
import { describeClosedDirectories, printClosedDirectories } from './key-access.ts';
import { keyPairFiles, withOpensslError } from './key-pair.ts';
import { type KeyPairState, keyPairProbe, refuseKeyPair } from './key-pair-state.ts';
import { checkNames, formatNames, namesOf } from './names.ts';
import { printPublicKey, type Terms, usageIds, writeSelfSigned } from './openssl.ts';
import { isOwnCertificate } from './origin.ts';
import { keepCopy } from './parts.ts';
import { daysLeft, expiryDate, lifetimeInDays, printCertificates } from './pem.ts';
import { assertAccepted, describeRejection, describeWeakKey, printVerification } from './verify.ts';

export interface CertificateOptions {
  /** The path of the private key. A missing key is generated on the host, and an existing one is never replaced. */
  readonly key: string;
  /** DNS names and IP addresses. */
  readonly names: readonly string[];
  /** Signs the certificate on the controller. Without it, the certificate is self-signed. */
  readonly ca?: CertificateAuthority | undefined;
  /** The owner of the key. Default: root. */
  readonly owner?: string | undefined;
  /** A group that may read the key. */
  readonly group?: string | undefined;
  /** The lifetime. Default: 365. */
  readonly days?: number | undefined;
  /** A run issues a new certificate if fewer days are left. Default: a third of `days`. */
  readonly renewBefore?: number | undefined;
  /** The certificate can also authenticate a client. */
  readonly client?: boolean | undefined;
  /** Allows the replacement of a certificate that konverge did not make. It is copied first. */
  readonly takeOver?: boolean | undefined;
}

interface DesiredCertificate extends Terms {
  readonly renewBefore: number;
  readonly signer: Signer | undefined;
}

const { serverAuth, clientAuth } = usageIds;
const maxDays = 36_500;

/**
 * Keeps a valid TLS certificate for these names at `path`. Its private key never leaves the host, which needs openssl.
 * @throws BadInput for an invalid name, lifetime or CA
 * @example
 * ```ts
 * const tls = certificate('/etc/nginx/tls/shop.crt', { key: '/etc/nginx/tls/shop.key', names: ['shop.example.com'] });
 * await ensure(tls, service('nginx', { running: true, reloadOn: [tls] }));
 * ```
 */
export function certificate(path: string, options: CertificateOptions): Resource<KeyPairState> {
  const desired = checkOptions(path, options);
  const files = keyPairFiles(path, options.key, options.owner, options.group);
  const { names, days, usages, signer } = desired;
  const digest = hash('sha256', JSON.stringify([formatNames(names), days, usages, signer?.certificate.fingerprint256]));

  const resource: Resource<KeyPairState> = {
    kind: 'certificate',
    id: path,
    traits: { paths: 'write', hasOneContent: true },
    evidence: { paths: [files.certificate, files.key].flatMap(({ evidence }) => evidence?.paths ?? []), digest },
    probe: {
      ...keyPairProbe(files, printUsability(path, options, desired)),
      notes: (state) => describeExpiringCa(state, signer),
      noteId: () => 'ca-expires',
      faults: (state) => describeUsability(state, options, desired),
    },
    needsRoot: (changes) => lines(...[files.certificate, files.key].flatMap((part) => part.needsRoot?.(changes) ?? [])),
    refuse: (state) =>
      refuseExpiredCa(state, signer) ??
      refuseKeyPair(files, state) ??
      (options.takeOver === true ? undefined : refuseForeign(path, state, desired)),
    diff(state, prior) {
      const keyChanges =
        state.keyFile.type === 'absent'
          ? [{ path: `generate the key ${options.key}` }]
          : files.key.diff(state.keyFile, prior).map((change) => ({ ...change, path: `key ${change.path}` }));

      const issuance = planIssuance(state, desired);
      if (issuance === undefined) return [...keyChanges, ...files.certificate.diff(state.certificateFile, prior)];
      return [
        ...keyChanges,
        ...(isForeign(state) ? [{ path: `back up ${path} (not written by konverge)` }] : []),
        issuance,
      ];
    },
    async explain(host, changes) {
      if (signer !== undefined) await assertAccepted(host, desired, signer);
      return changes;
    },
    async apply(host, state, prior) {
      if (!state.hasOpenssl) throw refused('openssl is not installed', { fix: "ensure pkg('openssl') first" });
      if (files.key.diff(state.keyFile, prior).length > 0)
        await withOpensslError(`generate the key ${files.key.id}`, files.key.apply(host, state.keyFile, prior));

      if (planIssuance(state, desired) !== undefined) {
        const issued = await issue(host, options.key, desired);
        if (state.certificateFile.type === 'file' && !state.certificates.slice(0, 1).some(isOwnCertificate))
          await keepCopy(host, path, prior);
        await withOpensslError(
          `sign the certificate ${path}`,
          file(path, issued).apply(host, { type: 'absent' }, prior),
        );
      } else if (files.certificate.diff(state.certificateFile, prior).length > 0) {
        await files.certificate.apply(host, state.certificateFile, prior);
      }
    },
  };
  // A CA needs the public key first.
  return signer === undefined ? allowBatching(resource, options.key) : resource;
}

/** Only a new pair is written in a batch, because the shell can confirm its state without a process. */
const allowBatching = (resource: Resource<KeyPairState>, key: string): Resource<KeyPairState> =>
  withBatchedWrite(resource, {
    path: resource.id,
    describe: ({ certificateFile, keyFile }: KeyPairState) =>
      certificateFile.type === 'absent' && keyFile.type === 'absent'
        ? { isAsProbed: sh`for path in ${[resource.id, key]}; do [ ! -e "$path" ] && [ ! -L "$path" ] || exit; done` }
        : undefined,
  });

const isForeign = ({ certificates: [current], hasUnknownContent }: KeyPairState): boolean =>
  current === undefined ? hasUnknownContent : !isOwnCertificate(current);

function refuseForeign(path: string, state: KeyPairState, desired: DesiredCertificate): KonvergeError | undefined {
  const reason = isForeign(state) ? findReasonToReplace(state, desired) : undefined;
  if (reason === undefined) return undefined;

  const issuer = state.certificates[0]?.issuer.replaceAll('\n', ', ');
  return refuseFault(
    fault('foreign-file', {
      message:
        issuer === undefined
          ? `${path} is no PEM certificate, and konverge did not write it`
          : `${path} holds a certificate from ${issuer} that konverge did not make, and would be replaced (${reason})`,
      fix: 'use another path, or set takeOver: true, which keeps a copy',
    }),
  );
}

function refuseExpiredCa({ now }: KeyPairState, signer: Signer | undefined): KonvergeError | undefined {
  if (signer === undefined || daysLeft(signer.certificate, now) > 0) return undefined;
  return refused(`the CA expired on ${expiryDate(signer.certificate)}`, { fix: 'set `ca` to a new one' });
}

/** Prints what would keep a service from reading the key, or a client from accepting the certificate. */
function printUsability(path: string, options: CertificateOptions, desired: DesiredCertificate): Script {
  const { signer } = desired;
  const verification = signer === undefined ? [] : [printVerification(printCertificates(path), desired, signer)];
  return lines(...verification, printClosedDirectories(options.key, options));
}

function describeUsability(
  { certificates: [current], findings }: KeyPairState,
  options: CertificateOptions,
  terms: Terms,
): readonly Fault[] {
  return [
    describeRejection(findings, terms),
    current && describeWeakKey(current, options.key),
    ...describeClosedDirectories(findings, options.key, options),
  ].filter((found) => found !== undefined);
}

function checkOptions(path: string, options: CertificateOptions): DesiredCertificate {
  const title = `certificate ${path}`;
  const { key, ca, client = false, days = 365, renewBefore = Math.floor(days / 3) } = options;

  if (typeof key !== 'string' || posix.normalize(key) === posix.normalize(path))
    throw badInput(`${title}: key must be the path of another file`, { fix: 'set it to a path that ends in .key' });
  if (!Number.isInteger(days) || days < 1 || days > maxDays)
    throw badInput(`${title}: days is ${days}`, { fix: `use a whole number from 1 to ${maxDays}` });
  if (!Number.isInteger(renewBefore) || renewBefore < 0 || renewBefore >= days)
    throw badInput(`${title}: renewBefore is ${renewBefore}`, { fix: `use a whole number of days below ${days}` });

  return {
    names: checkNames(title, options.names),
    days,
    renewBefore,
    usages: client ? [serverAuth, clientAuth] : [serverAuth],
    signer: ca === undefined ? undefined : readAuthority(title, ca),
  };
}

/** Returns undefined if the certificate can stay. No change names a serial number or key, which a plan cannot know. */
function planIssuance(state: KeyPairState, desired: DesiredCertificate): Change | undefined {
  const to = formatNames(desired.names);
  if (state.certificateFile.type === 'absent')
    return { path: desired.signer ? 'issue a certificate' : 'issue a self-signed certificate', to };

  const reason = findReasonToReplace(state, desired);
  return reason === undefined ? undefined : { path: `replace the certificate (${reason})`, to };
}

function findReasonToReplace(state: KeyPairState, desired: DesiredCertificate): string | undefined {
  const [current, ...chain] = state.certificates;
  const { signer } = desired;
  if (current === undefined) return 'it is damaged';
  if (state.publicKey?.equals(current.publicKey) !== true) return 'it does not match the key';

  if (signer === undefined && !current.verify(current.publicKey)) return 'it is not self-signed';
  if (
    signer !== undefined &&
    !(current.checkIssued(signer.certificate) && current.verify(signer.certificate.publicKey))
  )
    return 'it is not from this CA';
  if (chain.join('') !== (signer?.chain ?? '')) return 'its chain differs';

  const names = formatNames(namesOf(current));
  const days = Math.round(lifetimeInDays(current));
  if (names !== formatNames(desired.names)) return `it is for ${names || 'no name'}`;
  if (String(current.keyUsage) !== String(desired.usages)) return 'its key usage differs';
  if (days !== desired.days) return `its lifetime is ${days} days`;
  return daysLeft(current, state.now) < desired.renewBefore ? `it is valid until ${expiryDate(current)}` : undefined;
}

/** Returns what the certificate's file gets. The CA signs only the host's public key; all else comes from the project. */
async function issue(
  host: Writer,
  key: string,
  { signer, ...terms }: DesiredCertificate,
): Promise<Parameters<typeof file>[1]> {
  // Like a key, it is made in the temporary file, so the controller need not wait for it.
  if (signer === undefined) return { content: '', validate: (path) => writeSelfSigned(path, key, terms) };

  const { stdout } = await host.run(printPublicKey(key), { what: 'read the public key', reprobe: false });
  const { signCertificate } = await import('./sign.ts');
  return { content: (await signCertificate(createPublicKey(stdout), terms, signer)) + signer.chain };
}

function describeExpiringCa({ certificates: [current] }: KeyPairState, signer: Signer | undefined): readonly string[] {
  if (current === undefined || signer === undefined) return [];
  if (daysLeft(signer.certificate, current.validToDate.getTime()) >= 0) return [];
  return [`the CA expires on ${expiryDate(signer.certificate)}, before the certificate; set \`ca\` to a new one`];
}
