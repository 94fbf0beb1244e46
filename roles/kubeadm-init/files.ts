import { authorityFiles, usedAuthorities } from '../../kube/certificates/authorities.ts';
import { writeFileSets } from '../../kube/control-plane/stored-files.ts';
import { createFirstKey } from '../../kube/encryption/node-setup.ts';
import { listFileSets } from '../../kube/kubeadm/component-files.ts';
import { pkiDir } from '../../kube/paths.ts';
import { writeBeforeInit } from '../../kube/static-pods/index.ts';
import type { Context } from '../../lib/index.ts';
import type { KubeadmInitVars } from './vars.ts';

/** Writes what `kubeadm init` must find: the operator's CAs, component files and static pods, and the encryption key. */
export async function writeInitFiles(context: Context, vars: KubeadmInitVars, resume: boolean): Promise<void> {
  const authorities = resume ? [] : authorityFiles(pkiDir, usedAuthorities(vars.authorities, vars));
  if (authorities.length > 0) await context.ensure(authorities);

  await writeFileSets(context, listFileSets(vars.files));
  await writeBeforeInit(context, vars);
  await createFirstKey(context, vars, resume);
}
