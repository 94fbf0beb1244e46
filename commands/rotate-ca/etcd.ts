// Rotates the CA of an external etcd, in the steps of the other CAs:
//
//   step      each member                            each API server
//   prepare   gets the new CA and its key
//   trust     trusts both CAs, and restarts          trusts both CAs, and restarts
//   reissue   gets a certificate from the new CA     gets a certificate from the new CA
//   drop      trusts only the new CA, and restarts   trusts only the new CA, and restarts
//   clean     deletes the copy of the new CA
//
// No host starts a step before all have finished the previous one, so each trusts every certificate that is in use.

import { etcdClientFiles } from '../../cluster/core/topology.ts';
import { fileTextProbe } from '../../kube/api/record.ts';
import { waitForEtcdMember } from '../../kube/api/waits.ts';
import { splitCertificates } from '../../kube/certificates/authorities.ts';
import { caProbe, defaultCaDays, etcdCaProbe } from '../../kube/etcd/external/certificate.ts';
import type { Identity, Signer } from '../../kube/etcd/external/identities.ts';
import { clientIdentity, issuedCertificate, memberIdentity } from '../../kube/etcd/external/identities.ts';
import { caFiles, pkiFolder } from '../../kube/etcd/external/paths.ts';
import { etcdHosts, localEtcdctl } from '../../kube/etcd/external/peers.ts';
import { findEtcdProblems, optionalEtcdStateProbe } from '../../kube/etcd/state.ts';
import type { AnyResource, Context } from '../../lib/index.ts';
import { absent, directory, file, refused } from '../../lib/index.ts';
import { rootDirectory, rootFile } from '../../lib/internal.ts';
import { generatedCa, keyProbe, memberStateProbe, startMember } from '../../roles/etcd/internal.ts';
import type { StepName } from './progress.ts';

const newCaDir = `${pkiFolder}/rotation`;
const newCaFiles = { certFile: `${newCaDir}/ca.crt`, keyFile: `${newCaDir}/ca.key` };

export interface EtcdRotation {
  readonly context: Context;
  /** The member that generates the new CA. */
  readonly source: string;
  readonly dataDir: string;
  readonly certificateDays: number;
}

type NewCa = Signer & { readonly pem: string };

/** Finds the new CA on the member `name`. */
async function readNewCa(context: Context, name: string): Promise<NewCa> {
  const handle = name === context.host.name ? context : await context.on(name);
  const { pem, signs } = await handle.read(caProbe(newCaFiles));
  if (pem !== undefined && signs) return { handle, pem, ca: newCaFiles };
  throw refused(`${name} does not have the new CA of etcd in ${newCaDir}`, {
    fix: 'run npx konverge rotate-ca without --limit; if the directory was deleted, copy it from another etcd host',
  });
}

/** The old CA stays first in the file, where it matches the old key. */
async function bothCasTrusted({ read }: Context, path: string, newCa: NewCa): Promise<AnyResource> {
  const others = splitCertificates(await read(fileTextProbe(path))).filter((pem) => pem !== newCa.pem);
  return file(path, { ...rootFile, content: [...others, newCa.pem].join('') });
}

async function reissue({ context, certificateDays }: EtcdRotation, identity: Identity, signer: string): Promise<void> {
  const lifetime = { days: certificateDays, renewBelow: 1 };
  await context.ensure(issuedCertificate(identity, await readNewCa(context, signer), lifetime));
}

async function generateNewCa({ context, certificateDays }: EtcdRotation): Promise<void> {
  // A reset during an earlier rotation may have left its CA, which is no longer new.
  const [left, inUse] = [await context.read(caProbe(newCaFiles)), await context.read(etcdCaProbe)];
  if (left.pem === inUse.pem) await context.ensure(absent(newCaFiles.certFile));
  await context.ensure(generatedCa(newCaFiles, Math.max(defaultCaDays, certificateDays)));
}

async function obtainNewCa(rotation: EtcdRotation): Promise<void> {
  const { context, source } = rotation;
  await context.ensure(directory(newCaDir, { ...rootDirectory, mode: 0o700 }));
  if (context.host.name === source) return generateNewCa(rotation);
  const { handle, pem } = await readNewCa(context, source);
  await context.ensure(
    file(newCaFiles.keyFile, { ...rootFile, content: await handle.read(keyProbe(newCaFiles.keyFile)), mode: 0o600 }),
    file(newCaFiles.certFile, { ...rootFile, content: pem }),
  );
}

/** Writes the CAs that the member trusts, and restarts it while all other members are healthy. */
async function restartMemberWith({ context, dataDir }: EtcdRotation, trusted: AnyResource): Promise<void> {
  const { host, read, ensure } = context;
  const allHealthy = waitForEtcdMember(host, localEtcdctl(host.address), 'journalctl -u etcd');
  const local = await read(memberStateProbe(host, dataDir));
  // An interrupted restart may have left this member stopped. Starting it cannot cost the quorum.
  if (local.running) await ensure(allHealthy);
  await ensure(trusted);
  await startMember(context, { local, restartOn: [trusted] });
  await ensure(allHealthy);
}

async function trustBothAsMember(rotation: EtcdRotation): Promise<void> {
  const { context } = rotation;
  const newCa = await readNewCa(context, context.host.name);
  await restartMemberWith(rotation, await bothCasTrusted(context, caFiles.certFile, newCa));
}

async function dropOldCaAsMember(rotation: EtcdRotation): Promise<void> {
  const { context } = rotation;
  const { pem } = await readNewCa(context, context.host.name);
  const key = await context.read(keyProbe(newCaFiles.keyFile));
  await context.ensure(file(caFiles.keyFile, { ...rootFile, content: key, mode: 0o600 }));
  await restartMemberWith(rotation, file(caFiles.certFile, { ...rootFile, content: pem }));
}

async function trustBothAsClient({ context, source }: EtcdRotation): Promise<void> {
  await context.ensure(await bothCasTrusted(context, etcdClientFiles.caFile, await readNewCa(context, source)));
}

async function dropOldCaAsClient({ context, source }: EtcdRotation): Promise<void> {
  await context.ensure(file(etcdClientFiles.caFile, { ...rootFile, content: (await readNewCa(context, source)).pem }));
}

export interface EtcdStep {
  /** What `--check` lists. */
  readonly changes: readonly string[];
  readonly run: (rotation: EtcdRotation) => Promise<unknown>;
}

type EtcdSteps = Readonly<Partial<Record<StepName, EtcdStep>>>;

/** Run each on one member at a time. */
export const memberSteps: EtcdSteps = {
  prepare: { changes: [`write a new CA for etcd to ${newCaDir}`], run: obtainNewCa },
  trust: { changes: [`add the new CA to ${caFiles.certFile}`, 'restart etcd'], run: trustBothAsMember },
  reissue: {
    changes: ['reissue the certificate of the etcd member'],
    run: (rotation) => reissue(rotation, memberIdentity(rotation.context.host), rotation.context.host.name),
  },
  drop: { changes: [`remove the old CA from ${pkiFolder}`, 'restart etcd'], run: dropOldCaAsMember },
  clean: {
    changes: [`delete ${newCaDir}`],
    run: ({ context }) => context.ensure(absent(newCaDir, { recursive: true })),
  },
};

/** Each precedes the same step for the other CAs, which restarts the API server. */
export const clientSteps: EtcdSteps = {
  trust: { changes: [`add the new CA of etcd to ${etcdClientFiles.caFile}`], run: trustBothAsClient },
  reissue: {
    changes: [`reissue ${etcdClientFiles.certFile}`],
    run: (rotation) => reissue(rotation, clientIdentity(etcdClientFiles), rotation.source),
  },
  drop: { changes: [`remove the old CA of etcd from ${etcdClientFiles.caFile}`], run: dropOldCaAsClient },
};

/** @throws Refused unless this member can restart without a risk to the quorum */
export async function checkMember({ host, inventory, read, note }: Context): Promise<void> {
  const members = etcdHosts(inventory, 'etcd');
  const state = await read(optionalEtcdStateProbe(localEtcdctl(host.address)));
  const problems = state === undefined ? ['etcd does not respond'] : findEtcdProblems(state, members);
  if (problems.length > 0)
    throw refused(`a rotation restarts every etcd member, so all must be healthy: ${problems.join('; ')}`, {
      fix: 'repair etcd first; npx konverge status shows its state',
    });
  if (members.length < 3) note('etcd has fewer than three members, so the API is down while this one restarts');
}
