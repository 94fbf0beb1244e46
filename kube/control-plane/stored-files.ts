import { type Context, type HostHandle, type Probe, refused, sh } from '../../lib/index.ts';
import { composedSecret, named } from '../../lib/internal.ts';
import { systemObjectPath } from '../api/api-get.ts';
import { type ApiServer, apiProbe } from '../api/kubectl.ts';
import {
  type FileContents,
  type FileSet,
  fileSetLink,
  fileSetResources,
  findFileDirectories,
  listFileSets,
} from '../kubeadm/component-files.ts';
import type { ClusterSettings } from '../kubeadm/settings.ts';
import { queryHosts } from '../query-hosts.ts';
import { hostApiServer, listControlPlanes } from './nodes.ts';

/** Writes the files of the vars, before `kubeadm init` or a join under `--check` without a cluster. */
export async function writeFileSets({ ensure }: Pick<Context, 'ensure'>, sets: readonly FileSet[]): Promise<void> {
  if (sets.length > 0) await ensure(sets.flatMap((set) => [...fileSetResources(set), ...fileSetLink(set)]));
}

/**
 * Returns the files that kubeadm-config names. A join and an upgrade generate their manifests from it, and it can differ
 * from the vars, which `site` applies later. Such files are read from a control-plane node that has them.
 * @throws Refused if no node has them, as after the restore of an older backup
 */
export async function readStoredFileSets(
  context: Context,
  via: HostHandle,
  vars: ClusterSettings,
): Promise<readonly FileSet[]> {
  const configured = listFileSets(vars.files);
  const sets: FileSet[] = [];
  for (const stored of findFileDirectories(await via.read(storedConfigProbe(hostApiServer(via.host, vars))))) {
    const own = configured.find(({ directory }) => directory === stored.directory);
    sets.push(own ?? { ...stored, files: await copyFromAnyNode(context, vars, stored.directory) });
  }
  return sets;
}

/** Before an upgrade, supplies the files that this node lacks because an earlier `site` stopped before it. */
export async function supplyStoredFiles(context: Context, vars: ClusterSettings): Promise<void> {
  const sets = await readStoredFileSets(context, context, vars);
  if (sets.length > 0) await context.ensure(sets.flatMap(fileSetResources));
}

const storedConfigProbe = (api: ApiServer): Probe<string> =>
  apiProbe('stored-config', api, sh`k get --raw ${systemObjectPath('ConfigMap', 'kubeadm-config')}`, String);

async function copyFromAnyNode(
  context: Context,
  { controlPlaneGroup }: ClusterSettings,
  directory: string,
): Promise<FileContents> {
  const hosts = listControlPlanes(context.inventory, controlPlaneGroup);
  const results = await queryHosts(context, hosts, (handle) => handle.read(fileContentsProbe(directory)));
  // An interrupted copy has left fewer files.
  const count = (files: FileContents): number => Object.keys(files).length;
  const [files = {}] = results.map(({ answer }) => answer ?? {}).toSorted((a, b) => count(b) - count(a));
  if (count(files) > 0) return files;
  throw refused(`the ConfigMap kubeadm-config names ${directory}, which no control-plane node has`, {
    fix: 'first run `npx konverge site` with the version that the cluster runs, and with --limit for the control-plane nodes that have joined',
  });
}

/** Any of the files may be secret. */
export const fileContentsProbe = (directory: string): Probe<FileContents> => ({
  script: named(
    'file-contents',
    sh`cd ${directory} 2>/dev/null || exit 0
for name in *; do [ ! -f "$name" ] || { printf '%s ' "$name" && base64 -w 0 <"$name" && echo; } || exit 1; done`,
  ),
  parse: (out) =>
    Object.fromEntries(
      [...out.toString('utf8').matchAll(/^(\S+) (\S*)$/gm)].map(([, name = '', content = '']) => [
        name,
        composedSecret(Buffer.from(content, 'base64').toString('utf8')),
      ]),
    ),
});
