// Renders a kustomization with the kubectl of the host, once for each state of its source.

import { hash } from 'node:crypto';
import { dirname, join, relative } from 'node:path';
import { type AnyResource, command, file, type Script, sh, tree } from '../../lib/index.ts';
import {
  composedSecret,
  getOwn,
  gitLoginEnv,
  mirroredDownload,
  publicUrl,
  rootFile,
  useProxyOfCurl,
  withoutCredentials,
} from '../../lib/internal.ts';
import { defineRetry } from '../../lib/resources/transfers/retry.ts';
import {
  isInside,
  type KustomizationFile,
  listInputs,
  listRemoteEntries,
  objectFields,
  readKustomizations,
} from './kustomization-inputs.ts';
import type { LocalKustomization, RemoteFile, RemoteKustomization } from './types.ts';

/** The resources that leave a manifest at `path` on the host. */
export interface StoredManifest {
  readonly resources: readonly AnyResource[];
  readonly path: string;
  /** The checksum of the content, if it is known. Otherwise the file name identifies the content. */
  readonly sha256?: string;
  /** kubectl clones a repository. */
  readonly needsGit?: boolean;
}

export function storeKustomization(from: RemoteKustomization | LocalKustomization, directory: string): StoredManifest {
  if (!('url' in from)) return renderLocal(from, directory);
  const { sha256 } = from;
  const path = `${directory}/rendered-${sha256}.yaml`;
  const rendered = renderRemote(from, path, removeRendered(directory));
  return {
    resources: [{ ...rendered, needs: { workloads: [{ manifest: { sha256 } }] } }],
    path,
    sha256,
    needsGit: true,
  };
}

const removeRendered = (directory: string): Script => sh`rm -f ${directory}/rendered-*`;

const render = (target: string, path: string, before: Script, check: Script = sh`:`): Script => sh`set -e +o pipefail
umask 077
${before}
${defineRetry()}
build() { kubectl kustomize ${target} >${path}.part; }
retry build || exit
${check}
mv ${path}.part ${path}`;

function renderRemote({ url, sha256 }: RemoteKustomization, path: string, cleanUp: Script = sh`:`): AnyResource {
  const hasChecksum = (name: string): Script => sh`[ "$(sha256sum <${name})" = ${`${sha256}  -`} ]`;
  const mismatch = `the rendered output does not have the sha256 ${sha256}; if upstream replaced it on purpose, run npx konverge lock --update`;
  const check = sh`${hasChecksum(`${path}.part`)} || { echo ${mismatch} >&2; exit 1; }`;
  // git reads only the lower-case name for http URLs.
  const before = sh`${cleanUp}
${useProxyOfCurl}
[ -z "\${HTTP_PROXY-}" ] || export http_proxy="$HTTP_PROXY"`;
  return command(`kustomize ${publicUrl(url)}`, {
    run: render(withoutCredentials(url), path, before, check),
    env: gitLoginEnv(url),
    unless: hasChecksum(path),
    what: 'render the kustomization',
  });
}

function renderLocal({ path: folder, remote }: LocalKustomization, directory: string): StoredManifest {
  const files = readKustomizations(folder);
  const inputs = listInputs(files);
  const root = inputs.reduce(commonAncestor, folder);
  const onHost = (path: string): string => join(directory, 'source', relative(root, path));
  const replacements = files.flatMap((entry) => replaceRemoteEntries(entry, remote, onHost));
  const copies = inputs.map((from) => {
    const replaced = replacements.filter(({ path }) => isInside(from, path)).map(({ path }) => relative(from, path));
    const exclude = ['.git', ...replaced.map((path) => `/${path.replaceAll(/[\\*?[]/g, '\\$&')}`)];
    return tree(onHost(from), { from, prune: true, links: 'follow', exclude, mode: 0o600 });
  });
  const state = [onHost(folder), ...copies.map(({ id, evidence }) => [id, evidence?.digest])];
  const digest = hash('sha256', JSON.stringify([...state, ...replacements.map(({ content }) => content)]));
  const path = `${directory}/rendered-${digest}.yaml`;
  const rendered = command(`kustomize ${onHost(folder)}`, {
    run: render(onHost(folder), path, removeRendered(directory)),
    unless: sh`[ -f ${path} ]`,
    what: 'render the kustomization',
  });
  const needs = { workloads: [{ kustomization: folder }] };
  return {
    resources: [...copies.map(withoutContent), ...replacements.map(({ resource }) => resource), { ...rendered, needs }],
    path,
    needsGit: Object.values(remote).some((source) => 'url' in source),
  };
}

/** A file of the copy on the host that does not come from the project. */
interface Replacement {
  /** Where it would be in the project. */
  readonly path: string;
  /** Its text or checksum. */
  readonly content: string;
  readonly resource: AnyResource;
}

/** Stores the verified objects of each URL beside the kustomization, and makes it refer to those files. */
function replaceRemoteEntries(
  kustomization: KustomizationFile,
  remote: LocalKustomization['remote'],
  onHost: (path: string) => string,
): readonly Replacement[] {
  const sources = listRemoteEntries(kustomization).flatMap((entry) => getOwn(remote, entry) ?? []);
  if (sources.length === 0) return [];
  const stored = sources.map((source) => {
    const path = join(kustomization.folder, storedName(source));
    const resource =
      'url' in source
        ? renderRemote(source, onHost(path))
        : mirroredDownload(onHost(path), { ...rootFile, ...source, mode: 0o600 });
    return { path, content: source.sha256, resource };
  });
  const replace = (entry: unknown): unknown => {
    const source = typeof entry === 'string' ? getOwn(remote, entry) : undefined;
    return source === undefined ? entry : storedName(source);
  };
  const fields = Object.entries(kustomization.fields).map(([name, value]) => [
    name,
    objectFields.includes(name) && Array.isArray(value) ? value.map(replace) : value,
  ]);
  const content = JSON.stringify(Object.fromEntries(fields));
  const resource = file(onHost(kustomization.path), { ...rootFile, content: composedSecret(content), mode: 0o600 });
  return [...stored, { path: kustomization.path, content, resource }];
}

const storedName = ({ sha256 }: RemoteFile | RemoteKustomization): string => `konverge-${sha256}.yaml`;

/** The files may contain Secrets, which `--diff` must not show. */
const withoutContent = (resource: AnyResource): AnyResource => ({
  ...resource,
  diff: (state, prior) => resource.diff(state, prior).map(({ path, from, to }) => ({ path, from, to })),
});

const commonAncestor = (folder: string, path: string): string =>
  isInside(folder, path) ? folder : commonAncestor(dirname(folder), path);
