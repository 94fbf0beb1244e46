// Asks kubeadm which API objects it would create.

import { concurrentProbe, type Probe, type Script, sh } from '../../lib/index.ts';
import { isAtLeast, memoize, sections } from '../../lib/internal.ts';
import { lessGarbageCollection } from '../api/kubectl.ts';
import { quoteProgram } from '../diagnosis/log-reason.ts';
import { initPhasesExcept } from '../kubeadm/init-phases.ts';
import { type ClusterSettings, formatEndpoint } from '../kubeadm/settings.ts';
import { isSecretObject, type KubeObject, parseKubeObjects } from '../manifests/kube-object.ts';
import { caFile } from '../paths.ts';

export type RenderedObjects = { readonly objects: readonly KubeObject[] } | { readonly error: string };

type Settings = Pick<ClusterSettings, 'version' | 'endpoint' | 'endpointPort'>;

const objectPhases = ['upload-config', 'bootstrap-token', 'addon'] as const;

/** Up to 1.31, a dry run works in a directory with a random name, so it must create its own admin.conf there. */
const skippedUpTo131 = [
  initPhasesExcept('certs', 'kubeconfig', ...objectPhases),
  ...['apiserver', 'apiserver-kubelet-client', 'apiserver-etcd-client', 'sa'].map((name) => `certs/${name}`),
  ...['ca', 'client'].map((name) => `certs/front-proxy-${name}`),
  ...['ca', 'server', 'peer', 'healthcheck-client'].map((name) => `certs/etcd-${name}`),
  ...['super-admin', 'kubelet', 'controller-manager', 'scheduler'].map((name) => `kubeconfig/${name}`),
].join(',');

/** From 1.32, a dry run reads the live objects if it can. With this login, each of its requests fails before it is sent. */
function writeOfflineKubeconfig(settings: Settings): Script {
  const name = 'dry-run';
  const exec = { apiVersion: 'client.authentication.k8s.io/v1', command: 'false', interactiveMode: 'Never' };
  const kubeconfig = {
    apiVersion: 'v1',
    kind: 'Config',
    clusters: [{ name, cluster: { server: `https://${formatEndpoint(settings)}`, 'certificate-authority': caFile } }],
    users: [{ name, user: { exec } }],
    contexts: [{ name, context: { cluster: name, user: name } }],
    'current-context': name,
  };
  return sh`printf %s ${JSON.stringify(kubeconfig)} >"$d/admin.conf"`;
}

/** Runs `kubeadm init --dry-run` with `config` on a control-plane node. It writes only to a temporary directory. */
export function renderedObjectsProbe(config: string, settings: Settings): Probe<RenderedObjects> {
  const skipped = isAtLeast(settings.version, '1.32') ? initPhasesExcept(...objectPhases) : skippedUpTo131;
  const scripts = {
    error: sh`d=$(mktemp -d /run/konverge-objects.XXXXXX) || exit 1
trap 'rm -rf "$d"' EXIT
printf %s ${config} >"$d/config"
${writeOfflineKubeconfig(settings)}
${lessGarbageCollection} KUBEADM_INIT_DRYRUN_DIR="$d" kubeadm init --dry-run --skip-phases ${skipped} --config "$d/config" >"$d/out" 2>"$d/log" </dev/null ||
  { grep -v 'stack trace' "$d/log" | tail -n 1; exit 0; }`,
    log: sh`cat "$d/out"`,
  };
  const { script, parse } = sections('kubeadm-objects', scripts, (output): RenderedObjects => {
    const objects = parseDryRunCached(output('log'));
    return objects.length > 0 ? { objects } : { error: quoteProgram(output('error').trim()) || 'it lists no objects' };
  });
  return { script: concurrentProbe(script), parse };
}

/** Returns the objects that a dry run would create, without its bootstrap token. Up to 1.31, it indents them with a tab. */
export function parseDryRun(log: string): readonly KubeObject[] {
  const created = /^\[dryrun\] Would perform action CREATE .*\n\[dryrun\] Attached object:\n((?:(?!\[).*\n)+)/gm;
  return [...log.matchAll(created)]
    .flatMap(([, text = '']) => parseKubeObjects(text.replaceAll(/^\t/gm, '')))
    .filter((object) => !isSecretObject(object));
}

const parseDryRunCached = memoize(parseDryRun);
