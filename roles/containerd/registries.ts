import { type Diagnostic, reveal, type Secret, secret } from '../../lib/index.ts';
import type { RegistryVars } from './vars.ts';

/** What a hosts.toml says: https://github.com/containerd/containerd/blob/main/docs/hosts.md */
export interface HostsToml extends RegistryVars {
  /** undefined for `_default`, which stands for every registry without a folder of its own */
  readonly server: string | undefined;
  /** of HTTP, RFC 7617; undefined = nobody asks for a name */
  readonly authorization: Secret<string> | undefined;
}

export function hostsToml(name: string, registry: RegistryVars): HostsToml {
  return { ...registry, server: registry.server ?? serverOf(name), authorization: authorizationOf(registry) };
}

function authorizationOf({ user, password }: RegistryVars): Secret<string> | undefined {
  if (user === undefined || password === undefined) return undefined;
  return secret(`Basic ${Buffer.from(`${user}:${reveal(password)}`).toString('base64')}`);
}

// docker.io itself serves no images: containerd knows that, but takes the `server` of a hosts.toml literally.
function serverOf(name: string): string | undefined {
  if (name === '_default') return undefined;
  return name === 'docker.io' ? 'https://registry-1.docker.io' : `https://${name}`;
}

export function validateRegistries(registries: Readonly<Record<string, RegistryVars>>): readonly Diagnostic[] {
  const half = Object.entries(registries).filter(
    ([, { user, password }]) => (user === undefined) !== (password === undefined),
  );
  if (half.length > 0)
    return half.map(([name]) => ({
      message: `registries: ${name} has a user or a password alone`,
      fix: 'give both or neither',
    }));
  const server = registries['docker.io']?.server;
  if (server === undefined || !/^https?:\/\/docker\.io\/?$/.test(server)) return [];
  return [
    {
      message: 'registries: the server of docker.io is https://registry-1.docker.io',
      fix: 'leave server out: that is taken',
    },
  ];
}
