// BuildKit pulls base images itself, and does not read containerd's certs.d. See docs/buildkitd.toml.md in moby/buildkit.

import { dockerHub, type Endpoint, resolveRegistries, urlAddress } from '../../kube/containerd/registries.ts';
import type { RegistryVars } from '../../kube/containerd/registry-vars.ts';
import { withoutCredentials } from '../../lib/internal.ts';

export interface RegistryTable {
  mirrors?: readonly string[];
  http?: boolean;
  insecure?: true;
}

export interface RegistryConfig {
  readonly tables: ReadonlyMap<string, RegistryTable>;
  /** The URLs whose path BuildKit cannot express. */
  readonly unusable: readonly string[];
}

/** BuildKit has no `_default`, so the mirrors of that entry are given to these registries. */
const publicRegistries = ['docker.io', 'gcr.io', 'ghcr.io', 'quay.io', 'registry.k8s.io'];

/** Translates containerd's `registries` into the `registry` tables of buildkitd.toml. */
export function translateRegistries(registries: Readonly<Record<string, RegistryVars>> = {}): RegistryConfig {
  const tables = new Map<string, RegistryTable>();
  const unusable = new Set<string>();
  const writtenUrls = new Set(Object.values(registries).flatMap(listUrls));
  const set = (name: string, table: RegistryTable): void => void tables.set(name, { ...tables.get(name), ...table });
  for (const { name, server, mirrors } of resolveRegistries({ registries })) {
    const locations = new Set<string>();
    for (const endpoint of server === undefined ? mirrors : [...mirrors, server]) {
      const location = toLocation(endpoint);
      if (location === undefined) {
        unusable.add(endpoint.url);
        continue;
      }
      // BuildKit tries the registry itself last.
      const isItself = location === (name === 'docker.io' ? dockerHub : name);
      if (!isItself) locations.add(location);
      const address = isItself ? name : urlAddress(endpoint.url);
      if (/^http:/i.test(endpoint.url)) set(address, { http: true });
      else if (endpoint.skipVerify) set(address, { insecure: true });
      else if (writtenUrls.has(endpoint.url) && defaultsToHttp(endpoint) && !tables.get(address)?.http)
        set(address, { http: false });
    }
    const names = name === '_default' ? publicRegistries.filter((each) => !(each in registries)) : [name];
    if (locations.size > 0) for (const each of names) set(each, { mirrors: [...locations] });
  }
  return { tables, unusable: [...unusable] };
}

/** Leaves out the default server, for which the user has not chosen a scheme. */
const listUrls = ({ mirrors = [], server }: RegistryVars): readonly string[] =>
  [...mirrors, ...(server === undefined ? [] : [server])].map(withoutCredentials);

/** BuildKit uses plain HTTP for a loopback address, unless its table has `http = false` or `insecure = true`. */
const defaultsToHttp = ({ url }: Endpoint): boolean =>
  /^(localhost|127(\.\d+){3}|\[::1\])$/.test(new URL(url).hostname);

/** Returns `HOST[/PATH]`. BuildKit requests /v2/PATH, whereas containerd requests /PATH/v2 unless `overridePath` is set. */
function toLocation({ url, overridePath }: Endpoint): string | undefined {
  const path = new URL(url).pathname.replace(/\/$/, '');
  const apiPath = overridePath || path.endsWith('/v2') ? path : `${path}/v2`;
  return `${apiPath}/`.startsWith('/v2/') ? urlAddress(url) + apiPath.slice('/v2'.length) : undefined;
}
