// Answers the probes of the built-in resources from the description of a host. The resources parse these answers as
// they do real output, so test/lib/testing/described-hosts.test.ts fails if a format changes.

import { getOwn } from '../core/objects.ts';
import type { GroupInfo } from '../resources/accounts/entries.ts';
import type { AnyResource } from '../resources/contract.ts';
import { type PathQuery, pathQueryOf } from '../resources/files/path-script.ts';
import { absolutePath, parentDir } from '../resources/files/paths.ts';
import { copiesDir, hasHeader, listFiles, listShadowed } from '../resources/files/takeover.ts';
import { fileSectionMarker } from '../resources/files/with-file.ts';
import { type Query, queryOf } from '../resources/query.ts';
import { entriesFor } from '../resources/system/fstab.ts';
import { formatSections } from '../script/sections.ts';
import { type Script, sh } from '../script/sh.ts';
import type { FakeMachine, FakeNode, FakeUser } from './host-state.ts';
import { mysqlOutputs } from './mysql-output.ts';
import { postgresOutputs } from './postgres-output.ts';

/** Whether it is from konverge/certificates. The certificates of etcd and the API server have the same kind. */
export const isTlsCertificate = ({ kind, traits }: AnyResource): boolean =>
  kind === 'certificate' && traits?.hasOneContent === true;

/** Returns undefined for a probe that is not built in. `resource` is the one that the probe belongs to, if any. */
export function probeOutput(machine: FakeMachine, script: Script, resource?: AnyResource): string | undefined {
  const query = queryOf(script);
  if (query !== undefined) return queryOutput(machine, query, resource?.id ?? '');
  const own = resource && getOwn(outputs, resource.kind)?.(machine, resource);
  const pathQuery = pathQueryOf(script);
  if (pathQuery === undefined) return own;
  const before = pathQuery.before === undefined ? '' : `${own ?? ''}\n${fileSectionMarker}\n`;
  return before + pathOutput(machine, resource?.kind === 'download' ? { ...pathQuery, checksum: true } : pathQuery);
}

const login = '- root\n';
const readsContent = sh`cat "$p"`;

function queryOutput(machine: FakeMachine, query: Query, id: string): string {
  switch (query.kind) {
    case 'user':
      return userOutput(machine, machine.user(query.name));
    case 'group':
      return groupLines([machine.group(query.name) ?? []].flat());
    case 'account':
      return `${accountLines(machine, query.name)}x:${machine.user(query.name)?.passwordHash ?? '!'}\n${groupLines(machine.groups)}`;
    case 'authorizedKeys':
      return accountLines(machine, query.name) + keysOutput(machine, query.name, query.path);
    case 'stat':
      return infoOutput(machine.node(query.path, query.follow), '');
    case 'content':
      return contentOutput(machine.node(query.path, true));
    case 'takeover':
      return takeoverOutput(machine, query.of);
    case 'find':
      return findOutput(machine, query.path, query.depth);
    case 'mount':
      return mountOutput(machine, query.path);
    case 'rollback':
      return '';
    case 'packages':
      return packagesOutput(machine);
    case 'firewall':
      return firewallOutput(machine);
    case 'reboot': {
      const isRequired = query.isDefault && machine.node('/run/reboot-required') !== undefined;
      return `${login}${checkOutput(machine, id) ?? yesOrNo(isRequired)}boot\n600\n${query.hasOnce ? 'pending' : 'unseen'}\n`;
    }
    case 'parts':
      return query.parts.map((part) => `${probeOutput(machine, part.probe.script, part)}${query.marker}`).join('');
    default:
      return query.output;
  }
}

/** By kind. For a resource that also probes a file, this is the output before that of the file. */
const outputs: Readonly<Record<string, (machine: FakeMachine, resource: AnyResource) => string | undefined>> = {
  command: (machine, { id }) => checkOutput(machine, id),
  output: (machine, { id }) => checkOutput(machine, id),
  gate: (machine, { id }) => checkOutput(machine, id),
  pkg: packagesOutput,
  pkgAbsent: packagesOutput,
  pkgUpgrade: packagesOutput,
  pkgFile: (machine) => packagesOutput(machine).replace('# dnf.conf', 'file package 1.0-1\n# dnf.conf'),
  packageRepo: (machine) => `${manager(machine)}\nno\nabsent\nabsent\n`,
  service: (machine, { id }) => serviceOutput(machine, id),
  unit: (machine, { id }) => unitOutput(machine, id.replace(/\.d\/.*/, '')),
  sysctls: (machine, { id }) => sysctlOutput(machine.node(`/etc/sysctl.d/${id}`)?.content ?? ''),
  hostname: (machine) => `${machine.node('/etc/hostname')?.content.trim() ?? 'localhost'}\n`.repeat(2),
  timezone: (machine) => `${machine.node('/etc/localtime')?.content ?? ''}\n`,
  tree: (machine, { id }) => treeOutput(machine, absolutePath('tree', id)),
  archive: archiveOutput,
  kernelModule: () => '',
  certificate: (_, resource) => (isTlsCertificate(resource) ? '' : undefined),
  acmeCertificate: () => '',
  acmeCertificateAbsent: () => '',
  acmePlaceholder: () => '',
  acmeWebroot: () => '',
  unarchive: () => '',
  onChange: () => '',
  locally: () => '',
};

/** The output for a check that neither `checks` nor `answer` knows. */
export const defaultOutput = (resource: AnyResource | undefined): string | undefined =>
  getOwn({ command: 'no', output: 'no', gate: 'yes', ...postgresOutputs, ...mysqlOutputs }, resource?.kind ?? '');

const yesOrNo = (passes: boolean): string => (passes ? 'yes\n' : 'no\n');

function checkOutput({ state }: FakeMachine, id: string): string | undefined {
  const passes = getOwn(state.checks ?? {}, id);
  return passes === undefined ? undefined : yesOrNo(passes);
}

const passwdLine = ({ name, uid, gid, comment, home, shell }: FakeUser): string =>
  [name, 'x', uid, gid, comment, home, shell].join(':');

const groupLines = (groups: readonly GroupInfo[]): string =>
  groups.map(({ name, gid, members }) => `${name}:x:${gid}:${members.join(',')}\n`).join('');

function userOutput({ groups }: FakeMachine, user: FakeUser | undefined): string {
  if (user === undefined) return '';
  const others = groups.filter(({ gid, members }) => gid !== user.gid && members.includes(user.name));
  return `${passwdLine(user)}\n${groupLines([...groups.filter(({ gid }) => gid === user.gid), ...others])}`;
}

function accountLines(machine: FakeMachine, name: string): string {
  const user = machine.user(name);
  return user === undefined ? `${login}\n\n` : `${login}${passwdLine(user)}\nhome\n`;
}

function keysOutput(machine: FakeMachine, name: string, given: string | undefined): string {
  const path = given ?? `${machine.user(name)?.home}/.ssh/authorized_keys`;
  return (
    pathOutput(machine, { path: parentDir(path), follow: true }) + pathOutput(machine, { path, extra: readsContent })
  );
}

const findOutput = (machine: FakeMachine, path: string, depth: number): string =>
  machine
    .list(path)
    .filter((name) => name.split('/').length <= depth)
    .map((name) => infoOutput(machine.node(`${path === '/' ? '' : path}/${name}`), name))
    .join('');

/** A described file without konverge's header is somebody's work, unless it is a member of an archive. */
function takeoverOutput(machine: FakeMachine, resources: readonly AnyResource[]): string {
  const paths = resources.flatMap((resource) =>
    listFiles(resource).flatMap(({ path }) => {
      if (machine.node(path, true) === undefined) return listShadowed(path);
      return resource.kind === 'archive' ? [] : path;
    }),
  );
  const rows = paths.flatMap((path) => {
    const node = machine.node(path, true);
    if (node?.type !== 'file' || node.content === '' || hasHeader(node.content)) return [];
    return `foreign ${node.sha256} new ${path}//${copiesDir}${path}.19700101T000000Z\n`;
  });
  return rows.join('');
}

/** What /etc/fstab lists is mounted. */
function mountOutput(machine: FakeMachine, path: string): string {
  const [entry] = entriesFor(machine.node('/etc/fstab')?.content ?? '', path);
  const live = entry === undefined ? '' : `${entry.options} ${entry.source}\ndesired\n`;
  return `${live}${fileSectionMarker}\n${pathOutput(machine, { path: '/etc/fstab', extra: readsContent })}`;
}

const manager = ({ state }: FakeMachine): string => (state.family === 'rhel' ? 'dnf' : 'apt');

function packagesOutput(machine: FakeMachine): string {
  const isApt = manager(machine) === 'apt';
  const rows = [...machine.packages].map(([name, version]) =>
    [name, version, 'installed', isApt ? 'install' : name].join('\t'),
  );
  return [manager(machine), ...rows, '# dnf.conf', ''].join('\n');
}

/** A firewall has no rules. It is installed if its package is, and active if its unit is running. */
function firewallOutput(machine: FakeMachine): string {
  const isActive = (name: string): boolean => machine.unit(name)?.running === true;
  const ufw = `${isActive('ufw') ? 'active\nENABLED=yes' : 'inactive'}\nIPV6=yes\n`;
  const firewalld = `public\n${isActive('firewalld') ? '\n[runtime]\npublic\n' : ''}\n[permanent]\npublic\n`;
  return formatSections({
    login: '\n',
    ufw: machine.packages.has('ufw') ? ufw : '',
    firewalld: machine.packages.has('firewalld') ? firewalld : '',
  });
}

function serviceOutput(machine: FakeMachine, name: string): string {
  const unit = machine.unit(name);
  if (unit === undefined) return 'LoadState=not-found\nActiveState=inactive\n';
  const [load, file] =
    unit.masked === true ? ['masked', 'masked'] : ['loaded', unit.enabled === true ? 'enabled' : 'disabled'];
  return `Id=${name}\nLoadState=${load}\nUnitFileState=${file}\nActiveState=${unit.running === true ? 'active' : 'inactive'}\n`;
}

const unitOutput = (machine: FakeMachine, name: string): string =>
  machine.unit(name)?.masked === true ? 'masked' : serviceOutput(machine, name);

/** The kernel has the values that the file sets. */
function sysctlOutput(content: string): string {
  const settings = [...content.matchAll(/^([\w./-]+) *= *(.*)$/gm)].map(([, key = '', value]) => ({
    path: key.replaceAll(/[./]/g, (char) => (char === '.' ? '/' : '.')),
    value,
  }));
  const modes = settings.flatMap(({ path }) => [`w ${path}`, `-rw-r--r-- ${path}`]);
  return [...modes, '--', ...settings.map(({ path, value }) => `${path}:${value}`), '--'].join('\n');
}

/** The files of an archive that exist are those of its desired version. */
function archiveOutput(machine: FakeMachine, { evidence }: AnyResource): string {
  const files = (evidence?.paths ?? []).flatMap((path) => {
    const node = machine.node(path);
    return node === undefined
      ? []
      : [{ sum: `${node.sha256}  ${path}\n`, stat: `${rawMode(node)} ${node.uid}:${node.gid} ${path}\n` }];
  });
  if (files.length === 0) return '--\n--\n';
  const sums = files.map(({ sum }) => sum).join('');
  return `archive ${evidence?.digest}\n${sums}--\n${sums}--\n${files.map(({ stat }) => stat).join('')}`;
}

// What the probes of paths print on a described host.

const typeBits = { file: 0o100000, directory: 0o040000, symlink: 0o120000 } as const;

const rawMode = ({ type, mode }: FakeNode): string => (typeBits[type] | mode).toString(16);

const statLine = (node: FakeNode): string => `${rawMode(node)} ${node.uid} ${node.gid} ${node.owner}:${node.group}`;

/** See `pathScript`. A query with `extra` reads the content. */
function pathOutput(machine: FakeMachine, { path, follow, checksum, expected, extra }: PathQuery): string {
  const node = machine.node(path, follow) ?? machine.node(path);
  if (node === undefined) return 'absent\n';
  if (node.type === 'symlink') return `symlink\n${node.content}\n`;
  const head = `${statLine(node)}\n`;
  if (node.type !== 'file') return head;
  if (checksum !== true) return extra === undefined ? head : head + node.content;
  return `${head}${node.sha256}  -\n${expected === undefined ? '' : `content\n${node.content}`}`;
}

/** See `stat` and `find`. `name` is relative to the path that was asked for. */
function infoOutput(node: FakeNode | undefined, name: string): string {
  if (node === undefined) return '';
  const { type, mode, owner, group, uid, gid, content } = node;
  const [letter, target] = type === 'symlink' ? ['l', content] : [type[0], ''];
  return [name, letter, mode.toString(8), owner, group, uid, gid, Buffer.byteLength(content), 0, target, ''].join('\0');
}

function contentOutput(node: FakeNode | undefined): string {
  if (node === undefined) return '';
  return node.type === 'file' ? `file\n${node.content}` : 'other';
}

/** See `treeProbe`. */
function treeOutput(machine: FakeMachine, dest: string): string {
  const type = machine.node(dest, true)?.type;
  if (type !== 'directory') return type === undefined ? 'absent\n' : 'other\n';
  const names = machine.list(dest);
  const rows = ['.', ...names].flatMap((name) => {
    const node = name === '.' ? machine.node(dest, true) : machine.node(`${dest}/${name}`);
    if (node === undefined) return [];
    if (node.type === 'symlink') return [`link ./${name}//${node.content}`];
    return [`stat ${statLine(node)}//./${name}`, ...(node.type === 'file' ? [`${node.sha256}  ./${name}`] : [])];
  });
  return ['directory', ...rows, 'found', names.map((name) => `./${name}\0`).join('')].join('\n');
}
