import { defineApiGet } from '../../../kube/api/api-get.ts';
import type { ApiServer } from '../../../kube/api/kubectl.ts';
import { hostApiServer } from '../../../kube/control-plane/nodes.ts';
import { controlPlaneComponents } from '../../../kube/control-plane/static-pod.ts';
import { asKonvergeError, type Probe, type ReadContext, sh } from '../../../lib/index.ts';
import { getAtPath, isPlainMap, isUnreachable, named } from '../../../lib/internal.ts';
import { defineProcessLookup, type FileListing, fileListingProbe } from '../../../roles/cis-files/internal.ts';
import { type ClusterHost, isControlPlane, isEtcdMember, isWorker, usesExternalEtcd } from '../../core/topology.ts';
import { parseBoolean } from '../../core/values.ts';
import type { ClusterVars } from '../../vars.ts';

/** What was read from a running host. */
export interface HostFacts extends Processes {
  readonly files: FileListing;
  /** Undefined if the kubelet did not answer. */
  readonly kubelet: KubeletConfiguration | undefined;
  readonly hasExternalEtcd: boolean;
}

export interface InspectionError {
  readonly message: string;
  readonly unreachable: boolean;
}

export type Inspection = { readonly host: ClusterHost } & (
  | { readonly facts: HostFacts }
  | { readonly error: InspectionError }
);

/** The hosts that a control is about. The inventory decides this, so that a stopped component is not overlooked. */
export const scopes = {
  controlPlane: isControlPlane,
  etcd: isEtcdMember,
  node: (host: ClusterHost): boolean => isControlPlane(host) || isWorker(host),
};

type Access = Pick<ReadContext<ClusterVars>, 'inventory' | 'hosts' | 'read'>;

/** Reads the nodes and etcd members among `context.hosts`. Host errors are recorded, not thrown. */
export async function inspectHosts(context: Access): Promise<readonly Inspection[]> {
  const hosts = context.hosts.filter((host) => scopes.node(host) || scopes.etcd(host));
  const inspections = await Promise.all(hosts.map((host) => inspectHost(context, host)));
  const nodes = inspections.filter((entry) => 'facts' in entry && scopes.node(entry.host)).map(({ host }) => host.name);
  const kubelets = await readKubelets(context, nodes);
  return inspections.map((entry) =>
    'facts' in entry ? { ...entry, facts: { ...entry.facts, kubelet: kubelets.get(entry.host.name) } } : entry,
  );
}

async function inspectHost(context: Access, host: ClusterHost): Promise<Inspection> {
  try {
    const processes = await context.read(host.name, processProbe());
    const files = await context.read(host.name, fileListingProbe());
    return { host, facts: { ...processes, files, kubelet: undefined, hasExternalEtcd: usesExternalEtcd(host) } };
  } catch (thrown) {
    const error = asKonvergeError(thrown);
    return { host, error: { message: error.message, unreachable: isUnreachable(error, host.name) } };
  }
}

const kubeletsPerProbe = 25;

/** Asks the first control-plane node that responds. The next one continues where it failed. */
async function readKubelets(
  context: Access,
  nodes: readonly string[],
): Promise<ReadonlyMap<string, KubeletConfiguration>> {
  const configurations = new Map<string, KubeletConfiguration>();
  let done = 0;
  for (const controlPlane of context.inventory.filter(isControlPlane)) {
    const api = hostApiServer(controlPlane, controlPlane.vars.cluster);
    for (; done < nodes.length; done += kubeletsPerProbe) {
      const probe = kubeletConfigurationsProbe(nodes.slice(done, done + kubeletsPerProbe), api);
      const answers = await context.read(controlPlane.name, probe).catch(() => undefined);
      if (answers === undefined) break;
      for (const [name, configuration] of answers) configurations.set(name, configuration);
    }
  }
  return configurations;
}

/** The KubeletConfiguration that a kubelet runs with, after defaults, drop-in files and flags. */
export type KubeletConfiguration = Readonly<Record<string, unknown>>;

/**
 * Asks the kubelets for their configuration, concurrently and through an API server. A kubelet that does not answer has
 * no entry. The probe runs on a control-plane node, and fails if its API server is not ready.
 */
export const kubeletConfigurationsProbe = (
  nodes: readonly string[],
  api: ApiServer,
): Probe<ReadonlyMap<string, KubeletConfiguration>> => ({
  script: named(
    'cis-kubelets',
    sh`${defineApiGet(api)}
k get --raw /readyz >/dev/null || exit 1
d=$(mktemp -d) || exit 1
trap 'rm -rf "$d"' EXIT
for node in ${nodes}; do
  api_get "/api/v1/nodes/$node/proxy/configz" >"$d/$node" 2>/dev/null </dev/null &
done
wait
for node in ${nodes}; do printf '%s %s\n' "$node" "$(tr -d '\n' <"$d/$node")"; done`,
  ),
  parse: (out) => new Map(out.toString('utf8').split('\n').flatMap(parseAnswer)),
});

function parseAnswer(line: string): readonly (readonly [string, KubeletConfiguration])[] {
  const [, node = '', json = ''] = /^(\S+) (.*)$/.exec(line) ?? [];
  try {
    const configuration = getAtPath(JSON.parse(json), ['kubeletconfig']);
    return isPlainMap(configuration) ? [[node, configuration]] : [];
  } catch {
    return [];
  }
}

/** The flags of a running Go program. A flag that is repeated has its last value, unless it is a list. */
export interface CommandLine {
  /** Returns undefined if the flag is missing or empty. */
  text(name: string): string | undefined;
  /** Returns undefined if the flag is missing. */
  boolean(name: string): boolean | undefined;
  /** Returns the comma-separated items of every occurrence. */
  list(name: string): readonly string[];
}

interface Occurrence {
  readonly name: string;
  /** The text after `=`. */
  readonly inline: string | undefined;
  /** The following argument, which is the value of a flag without `=` unless the flag is a boolean. */
  readonly next: string | undefined;
}

/** Parses the arguments after the program's name. Kubernetes' components treat `_` in a flag's name as `-`. */
export function parseCommandLine(args: readonly string[]): CommandLine {
  const flags = args.includes('--') ? args.slice(0, args.indexOf('--')) : args;
  const occurrences = flags.flatMap((arg, i): readonly Occurrence[] => {
    const [, name, inline] = /^--?([^=]+)(?:=(.*))?$/s.exec(arg) ?? [];
    return name === undefined ? [] : [{ name: name.replaceAll('_', '-'), inline, next: flags[i + 1] }];
  });
  const find = (name: string): readonly Occurrence[] => occurrences.filter((flag) => flag.name === name);
  const values = (name: string): readonly string[] => find(name).map(({ inline, next }) => inline ?? next ?? '');
  return {
    text: (name) => values(name).at(-1) || undefined,
    boolean(name) {
      const flag = find(name).at(-1);
      return flag && parseBoolean(flag.inline ?? 'true');
    },
    list: (name) =>
      values(name)
        .flatMap((value) => value.split(','))
        .map((item) => item.trim())
        .filter(Boolean),
  };
}

const programs = [...controlPlaneComponents, 'etcd', 'kube-proxy'] as const;

export type Program = (typeof programs)[number];

/** What the running components of a host show. A file is undefined if no flag names it, or if it cannot be read. */
export interface Processes {
  /** Has no entry for a program that is not running. */
  readonly flags: ReadonlyMap<Program, CommandLine>;
  readonly authorizationConfig: string | undefined;
  readonly kubeProxyConfig: string | undefined;
  /** The provider with which the API server writes Secrets, if it has an encryption configuration. */
  readonly encryptionProvider: string | undefined;
}

/** The variables that etcd reads in place of the flags that the controls examine. */
const etcdVariables = '^ETCD_((PEER_)?(CERT_FILE|KEY_FILE|CLIENT_CERT_AUTH|AUTO_TLS)|CONFIG_FILE)=';

/**
 * Prints `KEY BASE64` lines. Files are read as the process sees them, inside its container. Of the encryption
 * configuration, only the names of resources and providers leave the host.
 */
export const processProbe = (): Probe<Processes> => ({
  script: named(
    'cis-processes',
    sh`${defineProcessLookup}
emit() { printf '%s ' "$1"; base64 | tr -d '\n'; echo; }
file_of() { path=$(flag_of "$pid" "$1"); [ -z "$path" ] || cat "/proc/$pid/root$path"; }
for program in ${programs}; do
  pid=$(pid_of "$program") || { [ $? = 1 ] && continue; exit 1; }
  emit "$program" <"/proc/$pid/cmdline"
  case $program in
    kube-apiserver)
      file_of authorization-config | emit authorization
      file_of encryption-provider-config | sed 's/#.*//' | tr -d ' \t\r\n"' |
        sed -E 's/resources:|providers:/\n&/g' | grep -oE '^providers:[-[{]*[a-z]*|^resources:[^:]*' | emit providers ;;
    kube-proxy) file_of config | emit proxy ;;
    etcd) [ -r "/proc/$pid/environ" ] || exit 1
      tr '\000' '\n' <"/proc/$pid/environ" | grep -E ${etcdVariables} | emit environment ;;
  esac
done
exit 0`,
  ),
  parse: (out) => parseProcesses(out.toString('utf8')),
});

function parseProcesses(text: string): Processes {
  const values = new Map(
    text.split('\n').map((line) => {
      const [key = '', value = ''] = line.split(' ');
      return [key, Buffer.from(value, 'base64').toString('utf8')];
    }),
  );
  const get = (key: string): string | undefined => values.get(key) || undefined;
  const running = programs.flatMap((program) => {
    const args = get(program)?.split('\0').slice(1);
    const inherited = program === 'etcd' ? toEtcdFlags(get('environment') ?? '') : [];
    return args === undefined ? [] : [[program, parseCommandLine([...inherited, ...args])] as const];
  });
  return {
    flags: new Map(running),
    authorizationConfig: get('authorization'),
    kubeProxyConfig: get('proxy'),
    encryptionProvider: findSecretsProvider(get('providers') ?? ''),
  };
}

/** `text` has a line for the resources and one for the first provider of each entry. The first entry for Secrets counts. */
function findSecretsProvider(text: string): string | undefined {
  const providers = [...text.matchAll(/^providers:\W*(\w+)/gm)].map(([, name]) => name);
  const resources = text.match(/^resources:.*[\w*].*$/gm) ?? [];
  const index = resources.findIndex((list) => /[-,[']\s*(secrets(?!\.\w)|\*\.(?![a-z]))/.test(list));
  return providers.length === 0 ? undefined : (providers[index] ?? 'identity');
}

/** Converts `ETCD_AUTO_TLS=true` to `--auto_tls=true`. etcd ignores an empty variable. */
const toEtcdFlags = (environment: string): readonly string[] =>
  [...environment.matchAll(/^ETCD_(\w+)=(.+)$/gm)].map(
    ([, name = '', value = '']) => `--${name.toLowerCase()}=${value}`,
  );
