import { type AnyResource, type Context, type Diagnostic, file, reveal, type Secret, secret } from '../../lib/index.ts';
import { problemIf } from '../preflight/diagnostics.ts';
import { registryFolder } from './config.ts';
import type { RegistryVars } from './vars.ts';

type Registries = Readonly<Record<string, RegistryVars>>;

/** Returns a hosts.toml for each registry: https://github.com/containerd/containerd/blob/main/docs/hosts.md */
export const registryFiles = ({ template, secretTemplate }: Context, registries: Registries): readonly AnyResource[] =>
  Object.entries(registries).map(([name, registry]) => {
    const authorization = basicAuthorization(registry);
    const data = { ...registry, server: registry.server ?? defaultServer(name), authorization };
    const path = `${registryFolder}/${name}/hosts.toml`;
    return authorization === undefined
      ? file(path, { content: template('hosts.toml.ejs', data) })
      : file(path, { content: secretTemplate('hosts.toml.ejs', data), mode: 0o600 });
  });

/** Returns HTTP Basic credentials (RFC 7617), or undefined for anonymous access. */
function basicAuthorization({ user, password }: RegistryVars): Secret<string> | undefined {
  if (user === undefined || password === undefined) return undefined;
  return secret(`Basic ${Buffer.from(`${user}:${reveal(password)}`).toString('base64')}`);
}

// docker.io does not serve images. containerd normally maps the name, but takes `server` in hosts.toml literally.
function defaultServer(name: string): string | undefined {
  // `_default` applies to every registry that has no directory of its own.
  if (name === '_default') return undefined;
  return name === 'docker.io' ? 'https://registry-1.docker.io' : `https://${name}`;
}

export function validateRegistries(registries: Registries): readonly Diagnostic[] {
  const incomplete = Object.entries(registries).filter(
    ([, { user, password }]) => (user === undefined) !== (password === undefined),
  );
  if (incomplete.length > 0)
    return incomplete.map(([name]) => ({
      message: `registries: ${name} has only one of user and password`,
      fix: 'set both or neither',
    }));
  return problemIf(/^https?:\/\/docker\.io\/?$/.test(registries['docker.io']?.server ?? ''), {
    message: 'registries: the server of docker.io is https://registry-1.docker.io',
    fix: 'remove server; the default is correct',
  });
}
