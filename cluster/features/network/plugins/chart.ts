import { z } from 'zod';
import { networkReadyVars } from '../../../../kube/network/rollout.ts';
import { fields } from '../../../../lib/index.ts';
import { addonName, chartFields, checkSource } from '../../addons/settings.ts';
import {
  findBaseFolder,
  installAsAddon,
  type NetworkPlugin,
  type PluginVars,
  pluginTimeout,
  portsFor,
  refuseOtherPlugins,
} from '../plugin.ts';

export const chartSettings = z
  .strictObject({
    ...chartFields,
    release: chartFields.release.describe('name of the Helm release; default: the name of the chart'),
    namespace: chartFields.namespace.describe('namespace of the release; default: kube-system'),
    ports: z
      .array(fields.portRange)
      .optional()
      .describe(
        'ports that the plugin uses on every node, such as 8472/udp; preflight checks them and the firewall opens them',
      ),
    workloads: networkReadyVars.shape.workloads
      .unwrap()
      .optional()
      .describe('workloads in its namespace that must roll out, such as daemonset/antrea-agent'),
    timeout: pluginTimeout,
  })
  .superRefine((settings, context) => {
    const missing = { message: 'names no chart', fix: 'set network.chart.chart' };
    const problem = settings.chart === undefined ? missing : checkSource(settings);
    if (problem !== undefined)
      context.addIssue({ code: 'custom', message: problem.message, params: { fix: problem.fix } });
  });

type ChartVars = PluginVars<{ readonly chart?: z.output<typeof chartSettings> | undefined }>;

/** The default name follows the chart, so that another chart is recognized as another plugin. */
function getRelease({ network: { chart: settings = {} } }: ChartVars) {
  const { chart = '', release, namespace = 'kube-system' } = settings;
  const base = chart
    .split('?', 1)[0]
    ?.split('/')
    .findLast((part) => part !== '');
  const name = addonName.safeParse(base?.replace(/(?:-v?\d+\.\d+\.\d[\w.+-]*)?\.tgz$/, '')).data;
  return { namespace, release: release ?? name ?? 'network' };
}

/** Installs any other network plugin from its Helm chart. */
export const chart: NetworkPlugin<'chart', ChartVars> = {
  name: 'chart',
  install: installAsAddon<ChartVars>('chart', (vars) => {
    const { ports: _ports, workloads: _workloads, timeout: _timeout, ...settings } = vars.network.chart ?? {};
    // The preset only makes a new namespace admit the plugin's privileged pods.
    const preset = { name: 'chart', privileged: true, versions: {}, source: () => ({ manifests: [] }) };
    const folder = findBaseFolder(vars, settings.chart ?? '');
    return { preset, settings: { ...settings, ...getRelease(vars) }, folder };
  }),
  preflight: refuseOtherPlugins<ChartVars>((vars) => {
    const { namespace, release } = getRelease(vars);
    return { plugin: 'chart', release: `${namespace}/${release}`, adopt: vars.network.chart?.adopt };
  }),
  ports: ({ network }) => portsFor('hosts', network.chart?.ports ?? []),
  ready(vars) {
    const { workloads = [], timeout } = vars.network.chart ?? {};
    return { namespace: getRelease(vars).namespace, workloads, ...(timeout !== undefined && { timeout }) };
  },
};
