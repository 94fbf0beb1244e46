import { type Diagnostic, reveal, secret } from '../../lib/index.ts';
import { getOwn, parseUrlCredentials, problemIf, withoutCredentials } from '../../lib/internal.ts';
import type { Login, RegistryVars } from './registry-vars.ts';

interface RegistrySettings {
  readonly registries: Readonly<Record<string, RegistryVars>>;
  readonly logins?: Readonly<Record<string, Login>> | undefined;
}

/** A registry or one of its mirrors. */
export interface Endpoint {
  /** Without credentials, which containerd ignores in a URL. */
  readonly url: string;
  readonly overridePath: boolean;
  readonly skipVerify: boolean;
  readonly login: EndpointLogin | undefined;
}

export interface EndpointLogin extends Login {
  /** The var that sets the login, below `containerd`. */
  readonly path: readonly string[];
  /** Whether it is the `user` of a registry with mirrors, which does not say which address it belongs to. */
  readonly isShared: boolean;
}

export interface Registry {
  readonly name: string;
  /** Undefined for `_default`, which applies to every registry that has no directory of its own. */
  readonly server: Endpoint | undefined;
  readonly mirrors: readonly Endpoint[];
}

export const dockerHub = 'registry-1.docker.io';

/** Returns `HOST[:PORT]` as it is written in the URL, which is how containerd looks up a login. */
export const urlAddress = (url: string): string => withoutCredentials(url).split('/')[2] ?? '';

/** Returns one spelling for all names of an address. */
const canonicalAddress = (address: string): string =>
  address
    .toLowerCase()
    .replace(/:443$/, '')
    .replace(/^(?:index\.)?docker\.io$/, dockerHub);

/** Lists the registries that need a hosts.toml, with the login of each address. */
export function resolveRegistries(settings: RegistrySettings): readonly Registry[] {
  const { registries, logins = {} } = settings;
  const loginNames = Object.keys(logins).map((name) => (canonicalAddress(name) === dockerHub ? 'docker.io' : name));
  return [...new Set([...Object.keys(registries), ...loginNames])].map((name) => ({
    name,
    server: resolveServer(name, settings),
    // A hosts.toml replaces that of `_default`, so a login alone would otherwise bypass those mirrors.
    mirrors: resolveMirrors(getOwn(registries, name)?.mirrors === undefined ? '_default' : name, settings),
  }));
}

function resolveServer(name: string, settings: RegistrySettings): Endpoint | undefined {
  const registry = getOwn(settings.registries, name);
  const url = registry?.server ?? defaultServer(name);
  if (url === undefined) return undefined;
  return {
    url: withoutCredentials(url),
    overridePath: false,
    skipVerify: registry?.skipVerify === true && !hasMirrors(registry),
    login:
      urlLogin(url, ['registries', name, 'server']) ??
      addressLogin(urlAddress(url), settings) ??
      addressLogin(name, settings) ??
      registryLogin(name, registry),
  };
}

function resolveMirrors(name: string, settings: RegistrySettings): readonly Endpoint[] {
  const registry = getOwn(settings.registries, name);
  if (registry?.mirrors === undefined) return [];
  return registry.mirrors.map((url) => ({
    url: withoutCredentials(url),
    overridePath: registry.overridePath,
    skipVerify: registry.skipVerify,
    login:
      urlLogin(url, ['registries', name, 'mirrors']) ??
      addressLogin(urlAddress(url), settings) ??
      registryLogin(name, registry),
  }));
}

const hasMirrors = ({ mirrors = [] }: RegistryVars): boolean => mirrors.length > 0;

// docker.io does not serve images. containerd normally maps the name, but takes `server` in hosts.toml literally.
function defaultServer(name: string): string | undefined {
  if (name === '_default') return undefined;
  return `https://${name === 'docker.io' ? dockerHub : name}`;
}

function urlLogin(url: string, path: readonly string[]): EndpointLogin | undefined {
  const credentials = parseUrlCredentials(url);
  return credentials && { user: credentials.user, password: secret(credentials.password), path, isShared: false };
}

function addressLogin(address: string, { logins = {} }: RegistrySettings): EndpointLogin | undefined {
  const entry = Object.entries(logins).find(([name]) => canonicalAddress(name) === canonicalAddress(address));
  return entry && { ...entry[1], path: ['logins', entry[0]], isShared: false };
}

function registryLogin(name: string, registry: RegistryVars | undefined): EndpointLogin | undefined {
  if (registry?.user === undefined || registry.password === undefined) return undefined;
  const { user, password } = registry;
  return { user, password, path: ['registries', name, 'password'], isShared: hasMirrors(registry) };
}

export const listEndpoints = ({ server, mirrors }: Registry): readonly Endpoint[] =>
  server === undefined ? mirrors : [...mirrors, server];

/** Lists the logins that belong to exactly one address. */
export const listAddressLogins = (registries: readonly Registry[]): readonly (readonly [string, EndpointLogin])[] =>
  registries
    .flatMap(listEndpoints)
    .flatMap(({ url, login }) => (login === undefined || login.isShared ? [] : [[urlAddress(url), login] as const]));

/** Whether the server of Docker Hub is given by its short name. */
export const isDockerHubAlias = (registry: string, server = ''): boolean =>
  registry === 'docker.io' && /^https?:\/\/docker\.io\/?$/.test(server);

export function validateRegistries(settings: RegistrySettings): readonly Diagnostic[] {
  const { registries, logins = {} } = settings;
  const fallback = registries['_default'];
  const isForAll = fallback?.password !== undefined && fallback.server === undefined && !hasMirrors(fallback);
  return [
    ...Object.entries(registries).flatMap(([name, registry]) => validateRegistry(name, registry)),
    ...problemIf(isDockerHubAlias('docker.io', registries['docker.io']?.server), {
      message: `registries: the server of docker.io is https://${dockerHub}`,
      fix: 'remove server; the default is correct',
    }),
    ...problemIf(isForAll || Object.hasOwn(logins, '_default'), {
      message: 'a login for _default would be sent to every registry',
      fix: 'set logins.HOST for each registry or mirror that needs it',
    }),
    ...findConflictingLogins(resolveRegistries(settings)),
  ];
}

const validateRegistry = (name: string, registry: RegistryVars): readonly Diagnostic[] => [
  ...problemIf((registry.user === undefined) !== (registry.password === undefined), {
    message: `registries: ${name} has only one of user and password`,
    fix: 'set both or neither',
  }),
  ...problemIf(registry.overridePath && !hasMirrors(registry), {
    message: `registries: ${name} sets overridePath, which applies only to mirrors`,
    fix: 'list the URL in mirrors, or remove overridePath',
  }),
  ...problemIf(new Set(registry.mirrors?.map(withoutCredentials)).size < (registry.mirrors?.length ?? 0), {
    message: `registries: ${name} lists a mirror twice, so containerd would ignore its hosts.toml`,
    fix: 'remove the duplicate',
  }),
];

/**
 * Finds the mirrors whose path probably does not suit `overridePath`. Without that option, containerd appends /v2 to a
 * path that does not end in it. If a mirror then answers 404, containerd silently pulls from the registry itself.
 */
export const checkMirrorPaths = ({ mirrors = [], overridePath }: RegistryVars): readonly Diagnostic[] =>
  mirrors.map(withoutCredentials).flatMap((url) => {
    const segments = url
      .split('/')
      .slice(3)
      .filter((segment) => segment !== '');
    return overridePath
      ? problemIf(!segments.includes('v2'), {
          message: `the mirror ${url} lacks the API path /v2, which containerd does not add with overridePath`,
          fix: 'write the whole path, such as https://HOST/v2/PROJECT, or remove overridePath',
        })
      : problemIf(segments.includes('v2') && segments.at(-1) !== 'v2', {
          message: `the mirror ${url} already has the API path, but containerd appends another /v2`,
          fix: 'set overridePath: true',
        });
  });

function findConflictingLogins(registries: readonly Registry[]): readonly Diagnostic[] {
  const logins = listAddressLogins(registries);
  return [...new Map(logins)].flatMap(([address, login]) => {
    const other = logins.find(
      ([name, { user, password }]) =>
        name === address && (user !== login.user || reveal(password) !== reveal(login.password)),
    )?.[1];
    return problemIf(other !== undefined, {
      message: `${address} has two different logins: ${other?.path.join('.')} and ${login.path.join('.')}`,
      fix: 'set one login for that address, in logins',
    });
  });
}
