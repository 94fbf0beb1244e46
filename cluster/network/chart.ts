import { addonName } from '../addons/settings.ts';
import { installAsAddon, portsFor, refuseOtherPlugins } from './addon.ts';
import { findBaseFolder } from './local-path.ts';
import type { NetworkPlugin, NetworkVars } from './plugin.ts';

/** The default name follows the chart, so that another chart is recognized as another plugin. */
function getRelease({ network: { chart: settings = {} } }: NetworkVars) {
  const { chart = '', release, namespace = 'kube-system' } = settings;
  const base = chart
    .split('?', 1)[0]
    ?.split('/')
    .findLast((part) => part !== '');
  const name = addonName.safeParse(base?.replace(/(?:-v?\d+\.\d+\.\d[\w.+-]*)?\.tgz$/, '')).data;
  return { namespace, release: release ?? name ?? 'network' };
}

/** Installs any other network plugin from its Helm chart. */
export const chart: NetworkPlugin<'chart'> = {
  name: 'chart',
  install: installAsAddon('chart', (vars) => {
    const { ports: _ports, workloads: _workloads, timeout: _timeout, ...settings } = vars.network.chart ?? {};
    // The preset only makes a new namespace admit the plugin's privileged pods.
    const preset = { name: 'chart', privileged: true, versions: {}, source: () => ({ manifests: [] }) };
    const folder = findBaseFolder(vars, settings.chart ?? '');
    return { preset, settings: { ...settings, ...getRelease(vars) }, folder };
  }),
  preflight: refuseOtherPlugins((vars) => {
    const { namespace, release } = getRelease(vars);
    return { plugin: 'chart', release: `${namespace}/${release}`, adopt: vars.network.chart?.adopt };
  }),
  ports: ({ network }) => portsFor('hosts', network.chart?.ports ?? []),
  ready(vars) {
    const { workloads = [], timeout } = vars.network.chart ?? {};
    return { namespace: getRelease(vars).namespace, workloads, ...(timeout !== undefined && { timeout }) };
  },
};
