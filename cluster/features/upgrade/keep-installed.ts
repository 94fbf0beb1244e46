import { calicoManifestPath } from '../../../kube/calico/network.ts';
import { printInstalledArchive } from '../../../kube/downloads/release.ts';
import { memberMarker } from '../../../kube/etcd/external/paths.ts';
import { kubeletConf } from '../../../kube/paths.ts';
import { listOtherHosts, queryHosts } from '../../../kube/query-hosts.ts';
import { knownChecksums } from '../../../kube/releases/index.ts';
import { type Context, type HostView, type Probe, type Script, type Step, sh } from '../../../lib/index.ts';
import { getPins } from '../../../lib/internal.ts';
import { runcPath } from '../../../roles/runc/index.ts';
import type { SourceVars } from '../../core/sources.ts';
import { type DefaultedVersion, isDefaultVersion } from '../../core/versions.ts';
import { addonRolePrefix } from '../addons/step.ts';

interface Component {
  /** Its key in the var `versions`. */
  readonly key: DefaultedVersion;
  /** Matches its keys in `checksums`, up to the version. */
  readonly checksumPrefix: RegExp;
  /** Prints the checksum of the installed release, or nothing. */
  readonly installed: Script;
}

const fileChecksum = (path: string): Script => sh`[ ! -f ${path} ] || sha256sum <${path}`;

/** A host outside a cluster has nothing to disrupt, and may need the new version. */
const ifInCluster = (script: Script): Script => sh`[ -e ${kubeletConf} ] || [ -e ${memberMarker} ] || exit 0
${script}`;

const fromArchive = (key: DefaultedVersion, release: string, receipt = release): Component => ({
  key,
  checksumPrefix: new RegExp(`^${release}-(?=\\d)`),
  installed: ifInCluster(printInstalledArchive(receipt)),
});

/** The roles that install a release whose version has a default. */
const components = new Map<string, Component>([
  ['runc', { key: 'runc', checksumPrefix: /^runc-/, installed: ifInCluster(fileChecksum(runcPath)) }],
  ['containerd', fromArchive('containerd', 'containerd')],
  ['crictl', fromArchive('crictl', 'crictl')],
  ['nerdctl', fromArchive('nerdctl', 'nerdctl')],
  ['buildkit', fromArchive('buildkit', 'buildkit')],
  ['cni-plugins', fromArchive('cniPlugins', 'cni-plugins')],
  ['etcd', fromArchive('etcd', 'etcd')],
  ['etcd-client', fromArchive('etcd', 'etcd', 'etcdctl')],
  ['calico', { key: 'calico', checksumPrefix: /^calico-(typha-)?/, installed: fileChecksum(calicoManifestPath) }],
]);

/**
 * Makes a step keep the release that a running cluster has, if the operator did not set its version in `versions`.
 * Otherwise an update of konverge, which can change the defaults, would replace it without draining the node.
 * Steps of roles that install no such release are returned unchanged.
 */
export function keepInstalled<V extends SourceVars>(step: Step<V>): Step<V> {
  if (step.role.startsWith(addonRolePrefix)) return keepInstalledAddon(step);
  const component = components.get(step.role);
  if (component === undefined) return step;
  const { key } = component;
  return {
    ...step,
    tagged: (...tags) => keepInstalled(step.tagged(...tags)),
    when: (condition) => keepInstalled(step.when(condition)),
    prepare(host, inventory) {
      const withDefault = step.prepare(host, inventory);
      const { versions } = host.vars;
      if (!isDefaultVersion(versions, key)) return withDefault;
      return {
        // Hosts share a prepared step if these are equal, so they must differ from the vars of a pinned version.
        vars: Object.assign({ keepInstalled: true }, withDefault.vars),
        async run(context) {
          const installed = findVersion(component, await readChecksum(context, component), host);
          if (installed === undefined || installed === versions[key]) return withDefault.run(context);
          context.note(
            `keeping ${step.role} ${installed}: versions.${key} is not set. Run \`npx konverge upgrade\` to install the default, ${versions[key]}`,
          );
          const vars = { ...host.vars, versions: { ...versions, [key]: installed } };
          return step.prepare({ ...host, vars }, inventory).run(context);
        },
      };
    },
  };
}

/** The step of an add-on reads the installed version itself, from the record in the cluster. */
const keepInstalledAddon = <V extends SourceVars>(step: Step<V>): Step<V> => ({
  ...step,
  tagged: (...tags) => keepInstalled(step.tagged(...tags)),
  when: (condition) => keepInstalled(step.when(condition)),
  prepare: (host, inventory) => step.prepare({ ...host, vars: { ...host.vars, keepInstalledAddons: true } }, inventory),
});

async function readChecksum(context: Context, { key, installed }: Component): Promise<string> {
  const probe: Probe<string> = {
    script: installed,
    parse: (out) => out.toString('utf8').trim().slice(0, 64),
    assumed: 'unknown',
  };
  const local = await context.read(probe);
  if (local !== '' || key !== 'calico') return local;
  // Any control-plane node may apply Calico, so a new one must get the manifest that the others have.
  const peers = listOtherHosts(context).filter(({ groups }) => groups.includes('controlPlane'));
  const results = await queryHosts(context, peers, (peer) => peer.read(probe));
  return results.find(({ answer }) => answer)?.answer ?? '';
}

/** Returns undefined for a checksum of no known release: such a file is replaced like any other drift. */
function findVersion(
  { checksumPrefix }: Component,
  sha256: string,
  { vars }: HostView<SourceVars>,
): string | undefined {
  const locked = getPins(vars)
    .list('releases')
    .map(([name, sum]) => [name.replace(/\/\w+$/, ''), sum] as const);
  const [key] =
    [...Object.entries(vars.checksums), ...knownChecksums, ...locked].find(
      ([name, sums]) => checksumPrefix.test(name) && (sums === sha256 || Object.values(sums).includes(sha256)),
    ) ?? [];
  return key?.replace(checksumPrefix, '');
}
