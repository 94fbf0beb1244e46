import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { z } from 'zod';
import { effectiveKubeadm, getComponentFiles } from '../../cluster/features/security/components.ts';
import { type ClusterVars, clusterVars } from '../../cluster/vars.ts';
import { filesMountPath } from '../../kube/kubeadm/component-files.ts';
import { type ApiServer, startApiServer } from './api-server.ts';

export const varsWith = (vars: object, kubernetes = '1.34.3'): ClusterVars =>
  clusterVars.parse({ versions: { kubernetes }, ...vars });

/** Starts a real API server of the vars' version, with the flags and files that konverge derives from them. */
export async function startApiServerWith(vars: ClusterVars, auditLog?: string): Promise<ApiServer> {
  const dir = mkdtempSync(join(tmpdir(), 'konverge-access-'));
  for (const [name, content] of Object.entries(getComponentFiles(vars)?.apiServer ?? {}))
    writeFileSync(join(dir, name), z.string().parse(content));
  const flags = Object.entries(effectiveKubeadm(vars).apiServerExtraArgs).map(
    ([flag, value]) => `--${flag}=${value.replace(filesMountPath('apiServer'), dir)}`,
  );
  if (auditLog !== undefined) flags.push(`--audit-log-path=${auditLog}`);
  const server = await startApiServer({ flags, version: vars.versions.kubernetes });
  return { ...server, stop: () => server.stop().then(() => rmSync(dir, { recursive: true })) };
}

/** Returns the user name and the groups of a token, or undefined if the API server rejects it. */
export async function reviewToken(server: ApiServer, token: string): Promise<readonly string[] | undefined> {
  const user = z.object({ username: z.string().optional(), groups: z.array(z.string()).default([]) });
  const review = await server.call('POST', '/apis/authentication.k8s.io/v1/tokenreviews', { spec: { token } });
  const { username, groups } = z.object({ status: z.object({ user }) }).parse(review).status.user;
  return username === undefined ? undefined : [username, ...groups.filter((name) => name !== 'system:authenticated')];
}

/** Returns whether Pod Security admits the pod. Creates nothing. @throws Error if the pod is invalid */
export function admits(server: ApiServer, namespace: string, pod: object): Promise<boolean> {
  return server.call('POST', `/api/v1/namespaces/${namespace}/pods?dryRun=All`, pod).then(
    (created) => created !== undefined || Promise.reject(new Error(`no namespace ${namespace}`)),
    (error: unknown) =>
      String(error).includes('violates PodSecurity') ? false : Promise.reject(new Error(String(error))),
  );
}
