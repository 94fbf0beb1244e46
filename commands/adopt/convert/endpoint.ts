// Moves the cluster to konverge's endpoint. The previous one keeps working.

import { getBalancer } from '../../../cluster/features/endpoint/modes.ts';
import { configMapEntry, mergeConfigFields } from '../../../kube/api/component-config.ts';
import { defineCurlAsKubelet, defineKubectl, timedKubectl } from '../../../kube/api/kubectl.ts';
import { hostApiServer, isActingNode } from '../../../kube/control-plane/nodes.ts';
import { editedFiles } from '../../../kube/host/edit-files.ts';
import { type ClusterSettings, formatEndpoint } from '../../../kube/kubeadm/settings.ts';
import { oneShot } from '../../../kube/one-shot.ts';
import { kubeletConf } from '../../../kube/paths.ts';
import { type AnyResource, absent, lines, sh, waitFor } from '../../../lib/index.ts';
import { findClusterConfiguration, mergeSettings } from '../../../roles/control-plane-config/internal.ts';
import { kubeProxyConfig } from '../../../roles/kube-proxy-config/index.ts';
import { changedAnnotation } from '../../../roles/kube-proxy-config/internal.ts';
import { localHaproxy } from '../../../roles/local-haproxy/index.ts';
import { listLocalProxies, withKubeadmPaths } from '../kubespray.ts';
import { clusterObjectsProbe } from '../read/api.ts';
import { buildConfig } from './control-plane.ts';
import { type Conversion, previewed } from './steps.ts';

/** A reload of haproxy reports no error if a port is in use. It can share the port with another haproxy. */
const waitForFreePort = (port: number): AnyResource =>
  waitFor(`the previous proxy has closed port ${port}`, {
    until: sh`! ss -Hltnp sport = :${port} | grep -v '"haproxy"'`,
    seconds: 180,
    every: 0.2,
    fix: 'stop that process, and run adopt again',
  });

/** Runs node-local haproxy. It can listen at localhost only once the previous proxy is gone. */
export async function runLocalHaproxy({ context, host, vars }: Conversion, hasOldProxy: boolean): Promise<void> {
  if (getBalancer(host) !== 'node-local') return;
  const settings = vars.localHaproxy(host);
  const localhostPort = hasOldProxy ? undefined : settings.localhostPort;
  if (localhostPort !== undefined) await context.ensure(waitForFreePort(localhostPort));
  await context.use(localHaproxy({ ...settings, localhostPort }));
}

export async function replaceLocalProxy(conversion: Conversion): Promise<void> {
  const { context, survey } = conversion;
  const proxies = listLocalProxies(survey);
  if (proxies.length === 0) return;
  await previewed(
    conversion,
    'proxy',
    proxies.map((path) => `replace ${path} with haproxy`),
    async () => {
      await context.ensure(proxies.map((path) => absent(path)));
      await runLocalHaproxy(conversion, false);
    },
  );
}

/** Edits the existing ones of these kubeconfigs on the host, because they contain keys. */
export function pointedAtEndpoint(paths: readonly string[], settings: ClusterSettings): AnyResource {
  const endpoint = formatEndpoint(settings);
  return editedFiles('kubeconfigs', `point at ${endpoint}`, paths, `s|server: .*|server: https://${endpoint}|`);
}

export async function awaitEndpoint({ context, settings }: Conversion): Promise<void> {
  const server = `https://${formatEndpoint(settings)}`;
  await context.ensure(
    waitFor(`the API is ready at ${server}`, {
      // Kubespray's workers have no kubectl.
      until: sh`${defineCurlAsKubelet}
peek ${server}/readyz || ${timedKubectl({ kubeconfig: kubeletConf, server })} get --raw /readyz`,
      seconds: 90,
      fix: 'the cluster still uses its previous endpoint; check that this node reaches the new one, and every API server',
    }),
  );
}

/** Returns the ClusterConfiguration that replaces `stored`. `config` is kubeadm's configuration for the settings. */
export function convertStoredConfig(stored: string, settings: ClusterSettings, config: string): string {
  const fixed = { controlPlaneEndpoint: formatEndpoint(settings), networking: { podSubnet: settings.podSubnet } };
  return mergeSettings(mergeConfigFields(stored, fixed), findClusterConfiguration(config));
}

/** Gives joins, upgrades and kube-proxy the endpoint, and kubeadm the flags that were only in the manifests. */
export async function updateConfigMaps(conversion: Conversion): Promise<void> {
  const { context, host, vars, settings, survey } = conversion;
  const state = (await isActingNode(context, settings)) ? await context.read(clusterObjectsProbe) : undefined;
  if (state === undefined) return;
  const api = hostApiServer(host, settings);
  const endpoint = formatEndpoint(settings);
  const withServer = (text: string): string => text.replace(/server: .*/, `server: https://${endpoint}`);
  const entry = (name: string, key: string): string => withKubeadmPaths(survey, state.entry(name, key) ?? '');
  const stored = convertStoredConfig(
    entry('kubeadm-config', 'ClusterConfiguration'),
    settings,
    buildConfig(conversion),
  );
  const patched = (namespace: string, name: string, patch: object): AnyResource =>
    oneShot('ConfigMap', name, [{ path: 'server', to: endpoint }], (writer) =>
      writer.run(
        lines(
          defineKubectl(api),
          sh`k -n ${namespace} patch configmap ${name} --type merge -p ${JSON.stringify(patch)}`,
        ),
        { what: `update the ConfigMap ${name}` },
      ),
    );
  const [info, proxy] = [state.clusterInfo, entry('kube-proxy', 'kubeconfig.conf')];
  const restart = { annotations: { [changedAnnotation]: new Date().toISOString() } };
  await context.ensure(
    configMapEntry('kubeadm-config', 'ClusterConfiguration', stored, api),
    configMapEntry('kubelet-config', 'kubelet', entry('kubelet-config', 'kubelet'), api),
    withServer(info) !== info && patched('kube-public', 'cluster-info', { data: { kubeconfig: withServer(info) } }),
    withServer(proxy) !== proxy &&
      patched('kube-system', 'kube-proxy', { metadata: restart, data: { 'kubeconfig.conf': withServer(proxy) } }),
  );
  if (proxy === '') return;
  await previewed(conversion, 'kube-proxy', [withServer(proxy) !== proxy && 'restart the kube-proxy pods'], () =>
    context.use(kubeProxyConfig(vars.kubeProxyConfig(host))),
  );
}
