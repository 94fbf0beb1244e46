// Restores the ca.crt of a worker. It is public, and the control-plane nodes show which one is right.

import { type AnyResource, type Context, command, lines, sh } from '../../lib/index.ts';
import { authorityPaths, shareCertificate } from '../certificates/authorities.ts';
import { getPair, type PkiFaults } from '../certificates/comparison.ts';
import { restartKubelet } from '../control-plane/back-off.ts';
import { keepCopyOfFile } from '../kubeadm/drift.ts';
import { caFile, pkiDir } from '../paths.ts';
import { selectRepairs } from './decision.ts';

/** Returns the right content, if the CA in the worker's kubelet.conf proves that it has joined this cluster. */
function findClusterCa({ shared: [fault] }: PkiFaults, kubeletCa: string): string | undefined {
  if (fault?.source === undefined) return undefined;
  const pem = (getPair(fault.source, authorityPaths.kubernetes).certificates ?? []).join('');
  return shareCertificate(pem, kubeletCa) ? pem : undefined;
}

/** Returns the restored content, or undefined if ca.crt stays as it is. */
export async function restoreWorkerCa(
  context: Context,
  repairDrift: boolean | undefined,
  compared: PkiFaults,
  kubeletCa: string,
): Promise<string | undefined> {
  const pem = findClusterCa(compared, kubeletCa);
  if (pem === undefined) return undefined;
  const problems = compared.shared.map(({ message }) => message);
  const repairs = await selectRepairs(context, repairDrift, [{ subject: caFile, problems, kind: 'damage' }]);
  if (repairs.size === 0) return undefined;
  await context.ensure(restoredCa(pem));
  return pem;
}

const restoredCa = (pem: string): AnyResource =>
  command(`restore ${caFile}`, {
    changes: [{ path: 'content', to: 'that of the control plane' }, { path: 'restart kubelet' }],
    unless: sh`[ "$(cat ${caFile} 2>/dev/null)" = ${pem.trimEnd()} ]`,
    // The script continues if the connection is lost, because the next run would not see a missing restart.
    run: lines(
      sh`trap '' HUP PIPE`,
      keepCopyOfFile(caFile),
      sh`umask 022
mkdir -p ${pkiDir}
printf %s ${pem} >${`${caFile}.new`}
mv -fT ${`${caFile}.new`} ${caFile}`,
      restartKubelet,
    ),
  });
