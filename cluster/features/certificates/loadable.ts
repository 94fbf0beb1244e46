// Checks that Kubernetes can load the certificates and keys that the vars give to it.

import { splitCertificates } from '../../../kube/certificates/authorities.ts';
import {
  type Defect,
  findIssuerDefects,
  findKeyDefects,
  findParseDefects,
} from '../../../kube/certificates/go-limits.ts';
import { isCertificate, isPrivateKey, type PemBlock, readPemBlocks } from '../../../kube/certificates/pem.ts';
import { isSecret, type Problem, reveal } from '../../../lib/index.ts';
import { isAtLeast } from '../../../lib/internal.ts';
import { at, error, hasError, note } from '../../core/problems.ts';
import type { ClusterVars } from '../../vars.ts';

export const reissue = 'have your CA issue it again';

/** Whether this version of Kubernetes, or one that the cluster is upgraded to, can reject it. */
export const mayReject = ({ until }: Defect, version: string): boolean =>
  until === undefined || !isAtLeast(version, until);

/** Returns an error if this version of Kubernetes certainly rejects it, and a note if another release does. */
export function reportDefect(name: string, defect: Defect, version: string, fix: string): Problem | undefined {
  const { reason, since, until } = defect;
  if (!mayReject(defect, version)) return undefined;
  if (until !== undefined) return note(`${name} ${reason}, which most releases before Kubernetes ${until} reject`, fix);
  if (since !== undefined && !isAtLeast(version, since))
    return note(`${name} ${reason}, which Kubernetes ${since} and later reject`, fix);
  return error(`${name} ${reason}, so Kubernetes cannot use it`, fix);
}

const toNote = (problem: Problem): Problem => ({ ...problem, severity: 'note' });

/** Returns the problems of each block. They quote nothing, because the text may be a secret. */
const checkBlocks = (
  blocks: readonly PemBlock[],
  find: (block: PemBlock) => readonly Defect[],
  version: string,
): readonly (readonly Problem[])[] =>
  blocks.map((block, i) => {
    const [name, fix] = isCertificate(block)
      ? [`certificate ${i + 1}`, `remove it, or ${reissue}`]
      : ['the private key', 'convert it with `openssl pkey`, or use RSA or ECDSA with P-256'];
    return find(block).flatMap((defect) => reportDefect(name, defect, version, fix) ?? []);
  });

/** Checks CAs of which the API server must parse every one, or it does not start. */
function checkCaBundle(text: string, version: string): readonly Problem[] {
  const blocks = readPemBlocks(text).filter(isCertificate);
  const unparsable = checkBlocks(blocks, ({ der }) => findParseDefects(der), version).flat();
  if (hasError(unparsable)) return unparsable;
  const fix = 'put each BEGIN and END marker at the start of a line of its own';
  const isSkipped = blocks.length < splitCertificates(text).length;
  const report = blocks.length === 0 ? error : note;
  return [
    ...unparsable,
    ...(isSkipped ? [report('has a certificate that Kubernetes does not find', fix)] : []),
    // Another CA of the bundle may be the one that is needed.
    ...checkBlocks(blocks, ({ der }) => findIssuerDefects(der), version)
      .flat()
      .map(toNote),
  ];
}

/** A component fails on a file of a flag if it can load none of its certificates, or none of its keys. */
function checkComponentFile(text: string, flag: string | undefined, version: string): readonly Problem[] {
  if (flag === 'oidc-ca-file') return checkCaBundle(text, version);
  const blocks = readPemBlocks(text);
  return [
    checkBlocks(blocks.filter(isCertificate), ({ der }) => findParseDefects(der), version),
    checkBlocks(blocks.filter(isPrivateKey), findKeyDefects, version),
  ].flatMap((results) => (flag !== undefined && results.every(hasError) ? results.flat() : results.flat().map(toNote)));
}

export const checkComponentFiles = ({ componentFiles = {}, versions }: ClusterVars): readonly Problem[] =>
  Object.entries(componentFiles).flatMap(([component, files = {}]) =>
    Object.entries(files).flatMap(([name, { content, flag }]) =>
      at(
        ['componentFiles', component, name, 'content'],
        checkComponentFile(isSecret(content) ? reveal(content) : content, flag, versions.kubernetes),
      ),
    ),
  );

export const checkIssuerCAs = ({ security, versions }: ClusterVars): readonly Problem[] =>
  (security?.oidc ?? []).flatMap(({ ca }, i) =>
    at(['security', 'oidc', i, 'ca'], ca !== undefined && checkCaBundle(ca, versions.kubernetes)),
  );

/** Only notes, because curl and the package managers use OpenSSL or GnuTLS. */
export const checkTrustedCAs = (vars: ClusterVars): readonly Problem[] =>
  readPemBlocks(splitCertificates(vars.trustedCAs ?? '').join('')).flatMap(({ der }, i) => {
    const defects = [...findParseDefects(der), ...findIssuerDefects(der)];
    const defect = defects.find((found) => mayReject(found, vars.versions.kubernetes));
    const message = `certificate ${i + 1} ${defect?.reason}, so containerd and Kubernetes may not trust it`;
    return at(['trustedCAs'], defect && note(message, `if a registry or webhook depends on it, ${reissue}`));
  });
