import { posix } from 'node:path';
import { proxyFile } from '../../kube/containerd/proxy.ts';
import {
  checkMirrorPaths,
  type Endpoint,
  listAddressLogins,
  listEndpoints,
  type Registry,
  resolveRegistries,
} from '../../kube/containerd/registries.ts';
import type { ToolVars } from '../../kube/downloads/tools.ts';
import {
  type AnyResource,
  type Context,
  file,
  lines,
  type Resource,
  reveal,
  type Script,
  type Secret,
  secret,
  sh,
} from '../../lib/index.ts';
import { rootFile } from '../../lib/internal.ts';
import { registryFolder } from './config.ts';
import type { ContainerdVars } from './vars.ts';

/** The first line of a hosts.toml that is deleted when its registry is removed from the vars. */
const loginMarker = '# Contains a login: konverge removes this file when the vars no longer need it.';

/** Returns a hosts.toml for each registry: https://github.com/containerd/containerd/blob/main/docs/hosts.md */
export const renderRegistries = (
  { template, secretTemplate }: Pick<Context, 'template' | 'secretTemplate'>,
  registries: readonly Registry[],
): readonly { readonly path: string; readonly content: string | Secret<string>; readonly mode?: number }[] =>
  registries.map((registry) => {
    const data = {
      marker: listAddressLogins([registry]).length > 0 ? loginMarker : undefined,
      server: registry.server && withAuthorization(registry.server),
      mirrors: registry.mirrors.map(withAuthorization),
    };
    const path = `${registryFolder}/${registry.name}/hosts.toml`;
    return listEndpoints(registry).some(({ login }) => login !== undefined)
      ? { path, content: secretTemplate('hosts.toml.ejs', data), mode: 0o600 }
      : { path, content: template('hosts.toml.ejs', data) };
  });

export const registryFiles = (context: Context, vars: ContainerdVars): readonly AnyResource[] =>
  renderRegistries(context, resolveRegistries(vars)).map(({ path, ...options }) =>
    file(path, { ...rootFile, ...options }),
  );

/** A cluster gives this role its `source`, and reports these notes with the lines of its vars. */
export function noteMirrorPaths({ note }: Context, { registries, installsTools }: ContainerdVars & ToolVars): void {
  if (installsTools !== true) return;
  for (const { message, fix } of Object.values(registries).flatMap(checkMirrorPaths))
    note(`${message}; ${fix}`, { id: 'registry-mirror-path' });
}

/** Adds HTTP Basic credentials (RFC 7617). From 2.1 on, containerd also sends them to the registry's token service. */
function withAuthorization(endpoint: Endpoint): Endpoint & { readonly authorization: Secret<string> | undefined } {
  const { login } = endpoint;
  const encoded = login && Buffer.from(`${login.user}:${reveal(login.password)}`).toString('base64');
  return { ...endpoint, authorization: encoded === undefined ? undefined : secret(`Basic ${encoded}`) };
}

/** Removes the files that the role wrote for credentials which are no longer in the vars. The probe starts no process. */
export function noUnusedCredentials(used: readonly AnyResource[]): Resource<readonly string[]> {
  return {
    kind: 'credentials',
    id: 'no longer in the vars',
    probe: {
      script: sh`
if [ -f ${proxyFile} ]; then echo ${proxyFile}; fi
for path in ${registryFolder}/*/hosts.toml; do
  if [ -f "$path" ] && read -r line <"$path" && [ "$line" = ${loginMarker} ]; then printf '%s\n' "$path"; fi
done`,
      parse: (out) =>
        out
          .toString()
          .split('\n')
          .filter((path) => path !== '' && !used.some(({ id }) => id === path)),
    },
    diff: (paths) => paths.map((path) => ({ path: `remove ${path}` })),
    async apply(host, paths) {
      const script = lines(
        ...paths.map((path) => (path === proxyFile ? sh`rm -f ${path} || exit` : removeRegistryFile(path))),
      );
      await host.run(script, { what: 'remove unused credentials' });
    },
  };
}

/** containerd ignores the mirrors of `_default` for a registry that has a directory, even an empty one. */
export const removeRegistryFile = (path: string): Script => sh`rm -f ${path} || exit
rmdir ${posix.dirname(path)} 2>/dev/null || :`;
