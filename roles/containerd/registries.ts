import { type Diagnostic, reveal, type Secret, secret } from '../../lib/index.ts';
import type { RegistryVars } from './vars.ts';

/** The content of a hosts.toml: https://github.com/containerd/containerd/blob/main/docs/hosts.md */
export interface HostsToml extends RegistryVars {
  /** Undefined for `_default`, which applies to every registry that has no directory of its own. */
  readonly server: string | undefined;
  /** HTTP Basic credentials (RFC 7617), or undefined for anonymous access. */
  readonly authorization: Secret<string> | undefined;
}

export function hostsToml(name: string, registry: RegistryVars): HostsToml {
  return { ...registry, server: registry.server ?? defaultServer(name), authorization: basicAuthorization(registry) };
}

function basicAuthorization({ user, password }: RegistryVars): Secret<string> | undefined {
  if (user === undefined || password === undefined) return undefined;
  return secret(`Basic ${Buffer.from(`${user}:${reveal(password)}`).toString('base64')}`);
}

// docker.io does not serve images. containerd normally maps the name, but takes `server` in hosts.toml literally.
function defaultServer(name: string): string | undefined {
  if (name === '_default') return undefined;
  return name === 'docker.io' ? 'https://registry-1.docker.io' : `https://${name}`;
}

export function validateRegistries(registries: Readonly<Record<string, RegistryVars>>): readonly Diagnostic[] {
  const incomplete = Object.entries(registries).filter(
    ([, { user, password }]) => (user === undefined) !== (password === undefined),
  );
  if (incomplete.length > 0)
    return incomplete.map(([name]) => ({
      message: `registries: ${name} has only one of user and password`,
      fix: 'set both or neither',
    }));
  const server = registries['docker.io']?.server;
  if (server === undefined || !/^https?:\/\/docker\.io\/?$/.test(server)) return [];
  return [
    {
      message: 'registries: the server of docker.io is https://registry-1.docker.io',
      fix: 'remove server; the default is correct',
    },
  ];
}
