import { basename, dirname } from 'node:path';

/** The rooms of lib, from the top floor to the ground: each may import what is below it, nothing above. */
const floors = [
  'lib/kubernetes',
  'lib/testing',
  'lib',
  'lib/command',
  'lib/state',
  'lib/bundle',
  'lib/engine',
  'lib/play',
  'lib/connection',
  'lib/report',
  'lib/inventory',
  'lib/secrets',
  'lib/select',
  'lib/resources',
  'lib/core',
];

/** What each room may import besides itself. Arrows only point down. */
const below: Readonly<Record<string, readonly string[]>> = {
  'hosts.ts': ['lib', 'cluster'],
  playbooks: ['hosts.ts', 'cluster', 'roles', 'lib/kubernetes', 'lib'],
  cluster: ['releases', 'roles', 'lib/kubernetes', 'lib'],
  releases: [],
  roles: ['lib/kubernetes', 'lib'],
  ...Object.fromEntries(floors.map((room, i) => [room, floors.slice(i + 1)])),
  // What is Kubernetes' own builds on the public door, as roles do.
  'lib/kubernetes': ['lib'],
  'lib/connection': ['lib/inventory', 'lib/resources', 'lib/core'],
  'lib/inventory': ['lib/secrets', 'lib/core'],
  'lib/report': ['lib/resources', 'lib/core'],
};

/** Each of these packages has one importer, so that it can be replaced in one place. */
const owners: Readonly<Record<string, string>> = {
  'node-ssh': 'lib/connection',
  ssh2: 'lib/connection',
  zx: 'lib/connection',
  'zx/core': 'lib/connection',
  listr2: 'lib/report',
  'fast-string-truncated-width': 'lib/report',
  ejs: 'lib/play',
  'age-encryption': 'lib/secrets',
};

const pure = ['lib/resources', 'lib/select'];
const worldly = /^node:(fs|child_process|http|https|net|dns|tls|dgram|readline|worker_threads|cluster)(\/|$)/;
// Tells an address from a name; contacts nobody.
const harmless = /^node:net$/;

/** Why `file` must not import `target` (a path from the top, or a package); undefined = it may. */
export function offence(file: string, target: string): string | undefined {
  const from = roomOf(file);
  if (target.startsWith('node:') || !/\.(ts|json)$/.test(target)) return packageOffence(from, target);
  const to = roomOf(target);
  // Deprecated forms hook into every layer; the cycle check still applies to them.
  if (from === 'lib/compat' || to === 'lib/compat') return undefined;
  if (from === to) return from === 'roles' ? roleOffence(file, target) : undefined;
  if (!(below[from] ?? []).includes(to)) return `${from} never imports ${to}`;
  if (from === 'roles' && target === 'lib/internal.ts') return undefined;
  const isOutside = !from.startsWith('lib') || from === 'lib/kubernetes';
  const throughDoor =
    !isOutside || target === 'hosts.ts' || target === `${to}/index.ts` || /^roles\/[^/]+\/index\.ts$/.test(target);
  return throughDoor ? undefined : `the door of ${to} is its index.ts`;
}

function packageOffence(from: string, target: string): string | undefined {
  const owner = owners[target];
  if (owner !== undefined && owner !== from) return `only ${owner} imports ${target}`;
  const isRead = from === 'playbooks' || from === 'hosts.ts';
  if (isRead && target === 'zod') return 'konverge has its z, and has loaded it';
  if (pure.includes(from) && worldly.test(target) && !harmless.test(target)) return `${from} is pure`;
  return undefined;
}

/** A role may build on another one, but only on what that one shows: its index.ts. */
function roleOffence(file: string, target: string): string | undefined {
  const own = file.split('/')[1];
  const other = target.split('/')[1];
  return own === other || target === `roles/${other}/index.ts` ? undefined : `a role's door is its index.ts`;
}

function roomOf(file: string): string {
  const [top = '', room = ''] = file.split('/');
  if (top !== 'lib') return top;
  if (file === 'lib/index.ts' || file === 'lib/internal.ts') return 'lib';
  return dirname(file) === 'lib' ? 'lib/core' : `lib/${room}`;
}

/** Names that say nothing of what is inside. */
export const isVague = (path: string): boolean =>
  path.split('/').some((part) => /^(utils?|common|helpers?|misc|shared)$/.test(basename(part, '.ts')));
