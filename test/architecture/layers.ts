/** The modules of lib, from the highest layer to the lowest. Each may import the ones after it. `lib` is its entry points. */
const libLayers = [
  'lib/testing',
  'lib/ansible/steps',
  'lib',
  'lib/cli',
  'lib/state',
  'lib/engine',
  'lib/play',
  'lib/connection',
  'lib/report',
  'lib/ansible',
  'lib/inventory',
  'lib/secrets',
  'lib/select',
  'lib/resources',
  'lib/local',
  'lib/migrations',
  'lib/schema',
  'lib/script',
  'lib/core',
];

const base = ['lib/migrations', 'lib/schema', 'lib/script', 'lib/core'];

/** The modules that each module may import, apart from itself. */
const allowedImports: Readonly<Record<string, readonly string[]>> = {
  'hosts.ts': ['entries'],
  playbooks: ['hosts.ts', 'entries'],
  entries: ['applications', 'commands', 'cluster', 'roles', 'kube', ...libLayers],
  commands: ['applications', 'cluster', 'roles', 'kube', ...libLayers],
  cluster: ['roles', 'kube', 'lib'],
  roles: ['kube', 'lib'],
  kube: libLayers,
  ...Object.fromEntries(libLayers.map((module, i) => [module, libLayers.slice(i + 1)])),
  'lib/connection': ['lib/inventory', 'lib/resources', 'lib/migrations', ...base],
  'lib/inventory': ['lib/secrets', ...base],
  'lib/report': ['lib/resources', ...base],
};

/** Each of these packages is imported by one module, so that it can be replaced in one place. */
const packageOwners: Readonly<Record<string, string | readonly string[]>> = {
  'node-ssh': 'lib/connection',
  ssh2: 'lib/connection',
  zx: 'lib/connection',
  'zx/core': 'lib/connection',
  listr2: 'lib/report',
  'fast-string-truncated-width': 'lib/report',
  ejs: 'lib/play',
  'ipaddr.js': 'lib/core',
  '@exodus/bytes/encoding-lite.js': 'lib/core',
  'age-encryption': 'lib/secrets',
  '@scure/base': 'lib/secrets',
  '@peculiar/x509': 'applications',
  'reflect-metadata': 'applications',
  'jsonc-parser': ['lib/resources', 'lib/cli'],
  'toml-eslint-parser': 'lib/resources',
};

const pureModules = ['lib/resources', 'lib/select'];
// node:net is absent because pure modules use it to recognise IP addresses.
const ioPackages = /^node:(fs|child_process|http|https|dns|tls|dgram|readline|worker_threads|cluster)(\/|$)/;

/** The code that a user's project could contain. It may use only the public API. */
const isUserCode = (module: string): boolean => module === 'playbooks' || module === 'hosts.ts';

/** Returns why `file` must not import `target` (a repository path or a package), or undefined if it may. */
export function findViolation(file: string, target: string): string | undefined {
  const from = moduleOf(file);
  if (target.startsWith('node:') || !/\.(ts|json)$/.test(target)) return findPackageViolation(from, target);
  const to = moduleOf(target);
  if (from === 'applications') return findApplicationViolation(file, target);
  const roleViolation = to === 'roles' ? findRoleViolation(file, target) : undefined;
  if (roleViolation !== undefined) return roleViolation;
  if (from === to) return from === 'cluster' ? findClusterViolation(file, target) : undefined;
  return (allowedImports[from] ?? []).includes(to) ? undefined : `${from} must not import ${to}`;
}

/** An application is written as a user's package would be. */
function findApplicationViolation(file: string, target: string): string | undefined {
  const ownFolder = `${file.split('/').slice(0, 2).join('/')}/`;
  const isAllowed =
    target === 'lib/index.ts' || [ownFolder, 'applications/database-data/'].some((folder) => target.startsWith(folder));
  return isAllowed
    ? undefined
    : 'an application imports only lib/index.ts, its own folder and applications/database-data';
}

/** The parts of cluster/, from the lowest to the highest. All of them may use the types of vars.ts. */
const clusterLayers = ['core', 'features', 'checks', 'role-vars.ts', 'node-steps.ts'];

function findClusterViolation(file: string, target: string): string | undefined {
  const rank = (path: string): number => clusterLayers.indexOf(path.split('/')[1] ?? '');
  return file === 'cluster/vars.ts' || rank(target) <= rank(file) ? undefined : 'it is in a higher layer of cluster/';
}

/** A role's index.ts is public. Its internal.ts lists what cluster/ and commands/ use beyond that. */
function findRoleViolation(file: string, target: string): string | undefined {
  const [, role, ...path] = target.split('/');
  const inRole = path.join('/');
  if (file.startsWith(`roles/${role}/`) || inRole === 'index.ts') return undefined;
  if (moduleOf(file) === 'roles')
    return 'a role uses another only through its index.ts; what roles share belongs in kube/';
  const mayUseInternal = ['cluster', 'commands'].includes(moduleOf(file));
  return mayUseInternal && inRole === 'internal.ts'
    ? undefined
    : 'import a role through its index.ts, or add the name to its internal.ts';
}

function findPackageViolation(from: string, target: string): string | undefined {
  const owners = [packageOwners[target] ?? from].flat();
  if (!owners.includes(from)) return `only ${owners.join(' or ')} imports ${target}`;
  if (isUserCode(from) && target === 'zod') return "import z from 'konverge'";
  if (pureModules.includes(from) && ioPackages.test(target)) return `${from} must not do I/O`;
  return undefined;
}

function moduleOf(file: string): string {
  if (file.startsWith('lib/ansible/steps/')) return 'lib/ansible/steps';
  const [top = '', second = ''] = file.split('/');
  return top === 'lib' && !second.endsWith('.ts') ? `lib/${second}` : top;
}
