import { homedir } from 'node:os';
import { resolve } from 'node:path';
import { z } from 'zod';
import { type ClusterHost, getApiServer, isControlPlane } from '../../cluster/core/topology.ts';
import { getExternalUrl } from '../../cluster/features/endpoint/modes.ts';
import { getEndpoint } from '../../cluster/features/endpoint/schema.ts';
import type { ClusterVars } from '../../cluster/vars.ts';
import {
  badInput,
  type Diagnostic,
  fields,
  KonvergeError,
  type ReadCommand,
  type ReadContext,
  refused,
  sh,
} from '../../lib/index.ts';
import { type FinishedRun, isHostError } from '../../lib/internal.ts';
import {
  adminCredentials,
  administrator,
  type Credentials,
  findCertifiedName,
  type Identity,
  type Login,
  oidcUser,
  type Source,
} from './identity.ts';
import { findMissingIgnoreRule, readLocal, writeLocal } from './local-file.ts';
import { findEntry, parseKubeconfig, refuseCollisions, refuseOtherEntries, type Target, withAccess } from './merge.ts';
import { defaultLifetime, namedUser } from './named-user.ts';

const path = z.string().regex(/^(?!-$)[^\n]*[^\n/]$/, 'must name a file');

const flags = z.strictObject({
  user: z
    .string()
    .optional()
    .describe('issue a certificate for this user, instead of fetching the admin certificate')
    .meta({ examples: ['alice'] }),
  groups: z
    .string()
    .optional()
    .describe('groups of --user, separated by commas')
    .meta({ examples: ['developers,oncall'] }),
  lifetime: z
    .string()
    .optional()
    .describe(`validity of the certificate of --user, from 10m to 365d; default: ${defaultLifetime}`)
    .meta({ examples: ['8h'] }),
  oidc: z.boolean().default(false).describe('write a kubeconfig that logs in at the issuer of security.oidc'),
  issuer: z
    .string()
    .optional()
    .describe('the issuer for --oidc, if there are several')
    .meta({ examples: ['https://id.example.com'] }),
  output: path
    .optional()
    .describe('the file to write; default: kubeconfig or kubeconfig-USER, beside the inventory')
    .meta({ examples: ['admin.yaml'] }),
  merge: path
    .optional()
    .describe('add the cluster to this file and keep its other entries')
    .meta({ examples: ['~/.kube/config'] }),
  name: fields.dnsName
    .optional()
    .describe('name of the cluster and the context; default: cluster.name')
    .meta({ examples: ['staging'] }),
  server: z
    .url({ protocol: /^https$/, error: 'must be an https:// URL' })
    .optional()
    .describe(
      'URL of the API server as this machine reaches it; default: the load balancer, or the control-plane node in node-local mode',
    )
    .meta({ examples: ['https://127.0.0.1:8443'] }),
  check: z.boolean().default(false).describe('list what would change, and write nothing'),
});

type Flags = z.output<typeof flags>;
type CommandResult = Awaited<ReturnType<ReadCommand<typeof flags, ClusterVars>['look']>>;

const defaultFile = (folder: string, label?: string): string =>
  resolve(folder, label === undefined ? 'kubeconfig' : `kubeconfig-${label.replaceAll(/[^\p{L}\p{N}.@-]/gu, '_')}`);

/** The `kubeconfig` command. It changes no host, so it takes no lock and emits no events. */
export const kubeconfigCommand = {
  about: `Write a kubeconfig for the administrator, a named user or OIDC users.
It comes from the first reachable control-plane node and is written with mode 0600. Nothing changes on the hosts.`,
  flags,
  optional: ['etcd', 'workers'],
  exitCodes: `  0 done   1 the serving certificate matches no known name   2 no control-plane node provided credentials
  3 bad input or an unusable local file   4 no control-plane node could be reached`,
  look: fetchKubeconfig,
} satisfies ReadCommand<typeof flags, ClusterVars>;

/** Returns the hint that a successful `site` prints last. */
export function kubeconfigHint({ folder, inventoryFlag }: FinishedRun): string {
  const inventory = inventoryFlag === undefined ? '' : sh` -i ${inventoryFlag}`.text.trim();
  return `To use the cluster from this machine:
  ${`npx konverge kubeconfig ${inventory}`.trim()}
  ${sh`kubectl --kubeconfig ${defaultFile(folder)} get nodes`.text}`;
}

function resolveTargetFile({ output, merge }: Flags, fallback: string): string {
  if (output !== undefined && merge !== undefined) {
    throw badInput('--output and --merge cannot be used together', { fix: 'use only one of them' });
  }
  const argument = output ?? merge;
  // The shell leaves the tilde of --merge=~/.kube/config unexpanded.
  return argument === undefined ? fallback : resolve(argument.replace(/^~(?=\/)/, () => homedir()));
}

/** @throws BadInput */
function selectIdentity(options: Flags, vars: ClusterVars): Identity {
  const { user, oidc, issuer } = options;
  if (user !== undefined && (oidc || issuer !== undefined)) {
    throw badInput('--user cannot be used with --oidc or --issuer', { fix: 'use only one of them' });
  }
  if (user !== undefined) return namedUser(user, options);
  const stray = (['groups', 'lifetime'] as const).find((flag) => options[flag] !== undefined);
  if (stray !== undefined) throw badInput(`--${stray} needs --user`, { fix: 'add --user NAME' });
  return oidc || issuer !== undefined ? oidcUser(vars, issuer) : administrator;
}

async function fetchKubeconfig(reader: ReadContext<ClusterVars>, options: Flags): Promise<CommandResult> {
  const nodes = reader.hosts.filter(isControlPlane);
  const vars = nodes[0]?.vars;
  if (vars === undefined) throw badInput('no control-plane node is selected', { fix: 'remove --limit' });
  const identity = selectIdentity(options, vars);
  const file = resolveTargetFile(options, defaultFile(reader.folder, identity.label));
  const name = [identity.label ?? [], options.name ?? vars.cluster.name].flat().join('@');
  const read = () => {
    const local = readLocal(file);
    const config = parseKubeconfig(file, local.text);
    if (options.merge === undefined) refuseOtherEntries(config, name);
    return { local, config };
  };
  // Read before connecting to reject a bad file early, and again afterwards to keep what kubectl wrote in between.
  const current = findEntry(read().config, 'user', name) ?? {};
  const { source, login, skipped } = await findLogin(reader, nodes, (node) => identity.login(node, current));
  if (source === undefined) return formatFailure(skipped, reader.json);
  const { local, config } = read();

  const server = options.server ?? getExternalUrl(vars.cluster, source.api);
  const target = buildTarget(name, server, vars.cluster, source.credentials);
  if (options.merge !== undefined) refuseCollisions(config, { ...target, ...login.authentication });
  const text = login.authentication && withAccess(config, { ...target, ...login.authentication });
  const isStale = text !== local.text || local.mode !== 0o600;
  const rule = findMissingIgnoreRule(local.path, reader.folder);
  if (!options.check) await writeLocal(local.path, isStale ? text : undefined, rule);
  const result = {
    file,
    context: name,
    server,
    source: source.host,
    expires: login.expires?.toISOString(),
    ...identity.fields,
    check: options.check,
    changed: [...(rule === undefined ? [] : [rule.file]), ...(isStale ? [file] : [])],
    skipped,
  };
  return { text: reader.json ? JSON.stringify(result) : formatSummary(result, login), exitCode: 0 };
}

interface Skipped {
  readonly host: string;
  readonly reachable: boolean;
  readonly problem: string;
  readonly fix: string;
}

/** Tries the nodes in inventory order, because each has its own client certificate and a second run should get the same one. */
async function findLogin(
  reader: ReadContext<ClusterVars>,
  nodes: readonly ClusterHost[],
  logIn: (source: Source) => Promise<Login | Diagnostic>,
) {
  const skipped: Skipped[] = [];
  for (const node of nodes) {
    const host = node.name;
    const skip = ({ message, fix }: Diagnostic) => skipped.push({ host, reachable: true, problem: message, fix });
    try {
      const source = await openSource(reader, node);
      if ('message' in source) {
        skip(source);
        continue;
      }
      const login = await logIn(source);
      if (!('message' in login)) return { source, login, skipped };
      skip(login);
    } catch (error) {
      if (!(error instanceof KonvergeError) || !isHostError(error)) throw error;
      const fix = error.details.fix ?? 'check that you can log in to it with ssh';
      skipped.push({ host, reachable: false, problem: error.message, fix });
    }
  }
  return { source: undefined, login: undefined, skipped };
}

async function openSource(reader: ReadContext<ClusterVars>, node: ClusterHost): Promise<Source | Diagnostic> {
  const read: Source['read'] = (probe) => reader.read(node.name, probe);
  const credentials = await read(adminCredentials);
  if ('message' in credentials) return credentials;
  if (credentials.expires <= new Date()) {
    return {
      message: `the admin certificate expired at ${credentials.expires.toISOString()}`,
      fix: 'npx konverge renew',
    };
  }
  return { host: node.name, api: getApiServer(node), credentials, read };
}

/** @throws Refused if the serving certificate has no name that a client could verify */
function buildTarget(name: string, server: string, cluster: ClusterVars['cluster'], credentials: Credentials): Target {
  const host = new URL(server).hostname.replaceAll(/[[\]]/g, '');
  // kubeadm puts `kubernetes` into the certificate of every API server.
  const names = [host, getEndpoint(cluster).host, 'kubernetes'];
  const certified = findCertifiedName(credentials.serving, names);
  if (certified === undefined) {
    throw refused(`the API server's certificate is valid for none of ${[...new Set(names)].join(', ')}`, {
      fix: 'run npx konverge site to issue a certificate with the configured names',
    });
  }
  const { authority } = credentials;
  return { name, server, tlsServerName: certified === host ? undefined : certified, authority };
}

function formatFailure(skipped: readonly Skipped[], json: boolean): CommandResult {
  const error = 'no control-plane node provided a kubeconfig; nothing was written';
  const lines = skipped.map(({ host, problem, fix }) => `  ${host}: ${problem}\n    fix: ${fix}`);
  const text = json ? JSON.stringify({ error, skipped }) : [error, ...lines].join('\n');
  return { text, exitCode: skipped.some(({ reachable }) => reachable) ? 2 : 4 };
}

interface Result {
  readonly file: string;
  readonly context: string;
  readonly server: string;
  readonly check: boolean;
  readonly changed: readonly string[];
  readonly skipped: readonly Skipped[];
}

function formatSummary({ file, context, server, check, changed, skipped }: Result, login: Login): string {
  const use = sh`kubectl --kubeconfig ${file} --context ${context} get nodes`.text;
  return [
    ...skipped.map(({ host, problem }) => `skipped ${host}: ${problem}`),
    ...changed.map((changedFile) => `${check ? 'would change' : 'changed'}: ${changedFile}`),
    ...(changed.includes(file) ? [] : [`unchanged: ${file}`]),
    `context ${context}: ${server}, ${login.description}`,
    ...login.notes,
    ...(check ? [] : ['', 'To use it:', `  ${use}`]),
  ].join('\n');
}
