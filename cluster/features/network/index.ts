import { maxNodesWithoutTypha } from '../../../kube/calico/settings.ts';
import { defaultTyphaReplicas } from '../../../kube/calico/vars.ts';
import type { Problem } from '../../../lib/index.ts';
import { formatCount, getAtPath, isAtLeast } from '../../../lib/internal.ts';
import {
  type ClusterCheck,
  type Condition,
  checkEach,
  clusterWide,
  controlPlanes,
  differs,
  type Effect,
  type Feature,
  onEachHost,
  unless,
  versionEffect,
} from '../../core/feature.ts';
import { at, error, note } from '../../core/problems.ts';
import { cidr, listOf, matching, portRange, type Rule } from '../../core/rules.ts';
import { allocatesNodeRanges, findSysctl, kubeProxyMode, usesKubeProxy } from '../../core/settings.ts';
import { type ClusterHost, getClusterVars, isNode, usesDualStack } from '../../core/topology.ts';
import { parseBoolean, parseInteger, toText } from '../../core/values.ts';
import type { ClusterVars } from '../../vars.ts';
import { needsCloudController } from '../addons/entries.ts';
import { firstCalicoWithNftables } from './plugins/calico.ts';
import { getPluginNeeds, networkPlugin, pluginFields } from './schema.ts';

/** Checks the settings of the network plugin against the subnets and IP families of the nodes. */
const checkPodNetwork: ClusterCheck = (hosts) => {
  const nodes = hosts.filter(isNode);
  const vars = getClusterVars(nodes);
  if (vars === undefined) return [];
  return [
    ...(usesDualStack({ vars }) ? checkEach(nodes, checkIpv6Enabled) : []),
    ...(networkPlugin(vars).check?.(vars, nodes) ?? []),
  ];
};

/** The interfaces of pods inherit `default`. */
const checkIpv6Enabled = (vars: ClusterVars): readonly Problem[] =>
  ['all', 'default'].flatMap((scope) => {
    const { name = '', value = '0' } = findSysctl(vars, `net.ipv6.conf.${scope}.disable_ipv6`) ?? {};
    return at(
      ['sysctl', name],
      parseInteger(value.trim()) !== 0 && error('disables IPv6, which a dual-stack cluster needs', 'remove it'),
    );
  });

function checkPlugin(vars: ClusterVars): readonly Problem[] {
  const { name } = networkPlugin(vars);
  const needs = getPluginNeeds(vars);
  const hasNftables = kubeProxyMode(vars) === 'nftables';
  const calicoHasNftables = isAtLeast(vars.versions.calico, firstCalicoWithNftables);
  return [
    ...at(
      ['network', 'kubeProxy'],
      !usesKubeProxy(vars) &&
        needs.kubeProxy === 'required' &&
        error(
          `${name} does not implement Services without kube-proxy`,
          'remove it, or use network.plugin: cilium or kube-router',
        ),
    ),
    ...(needs.nodeRanges === true ? checkNodeRanges(vars, name) : []),
    ...at(
      ['calico', 'nftables'],
      name === 'calico' &&
        vars.calico.nftables === true &&
        !(hasNftables && calicoHasNftables) &&
        error(`needs Calico ${firstCalicoWithNftables} and kubeadm.kubeProxy.mode: nftables`, 'remove it'),
    ),
    ...at(
      ['kubeadm', 'kubeProxy', 'mode'],
      name === 'calico' &&
        hasNftables &&
        !calicoHasNftables &&
        note(
          `Calico ${vars.versions.calico} keeps using iptables`,
          `set versions.calico to ${firstCalicoWithNftables} or later`,
        ),
    ),
  ];
}

/** Only a note if another controller may assign the ranges: that of a cloud, or one that replaces the built-in one. */
function checkNodeRanges(vars: ClusterVars, plugin: string): readonly Problem[] {
  const flags = vars.kubeadm.controllerManagerExtraArgs;
  if (allocatesNodeRanges(flags)) return [];
  const isOff = parseBoolean(flags['allocate-node-cidrs']) === false;
  const report = isOff && !needsCloudController(vars) ? error : note;
  return at(
    ['kubeadm', 'controllerManagerExtraArgs', isOff ? 'allocate-node-cidrs' : 'controllers'],
    report(`${plugin} takes pod addresses from the range of each Node`, isOff ? 'remove it' : 'enable nodeipam'),
  );
}

/** The control-plane nodes choose the network plugin for the whole cluster. */
const checkCniPluginsOfNodes: ClusterCheck = (hosts) => {
  const cluster = getClusterVars(hosts);
  return cluster === undefined ? [] : checkEach(hosts.filter(isNode), (vars) => checkCniPlugins(vars, cluster));
};

function checkCniPlugins({ cniPlugins: { plugins } }: ClusterVars, cluster: ClusterVars): readonly Problem[] {
  if (plugins === undefined) return [];
  const missing = (getPluginNeeds(cluster).cniPlugins ?? []).filter((name) => !plugins.includes(name));
  return at(
    ['cniPlugins', 'plugins'],
    missing.length > 0 &&
      error(`lacks ${missing.join(', ')}, which ${networkPlugin(cluster).name} needs`, 'add them, or remove the list'),
  );
}

/** Checks that each Typha replica has a node (the role lowers the default to fit), and recommends Typha for large clusters. */
const checkCalico: ClusterCheck = (all) => {
  const hosts = all.filter(isNode);
  const vars = getClusterVars(hosts);
  if (vars === undefined || vars.network.plugin !== 'calico') return [];
  const { variant, typhaReplicas } = vars.calico;
  const problems: Problem[] = [];
  if (variant === 'typha' && typhaReplicas > Math.max(hosts.length, defaultTyphaReplicas)) {
    problems.push({
      path: ['calico', 'typhaReplicas'],
      message: `${typhaReplicas} replicas need one node each (host port 5473), but there ${hosts.length === 1 ? 'is' : 'are'} only ${formatCount(hosts.length, 'node')}`,
      fix: `use at most ${hosts.length}, or set calico.variant: plain`,
    });
  }
  if (variant !== 'typha' && hosts.length > maxNodesWithoutTypha) {
    const unset = variant === undefined ? 'is not set, so a new cluster gets no Typha; ' : '';
    const message = `${unset}Calico without Typha is not recommended for ${hosts.length} nodes`;
    problems.push({ path: ['calico', 'variant'], message, fix: 'set it to typha', severity: 'note' });
  }
  return problems;
};

const autodetection: Rule = (value) =>
  toText(value).startsWith('cidr=')
    ? listOf(cidr)(toText(value).slice('cidr='.length).replaceAll(' ', ''))
    : matching(
        /^(?:first-found$|kubernetes-internal-ip$|(?:can-reach|interface|skip-interface)=.)/,
        'a method of Calico',
        'use kubernetes-internal-ip, first-found, interface=REGEX, skip-interface=REGEX, can-reach=HOST or cidr=NETWORK',
      )(value);

const checkManifest = (vars: ClusterVars): readonly Problem[] =>
  at(
    ['network', 'manifest', 'sha256'],
    vars.network.plugin === 'manifest' &&
      vars.network.manifest?.file !== undefined &&
      vars.network.manifest.sha256 !== undefined &&
      note('has no effect with file: only a download is verified', 'remove it'),
  );

const withPlugin = (name: string): Condition =>
  unless((vars) => vars.network.plugin === name, `unless network.plugin is ${name}`, 'remove it');
const withTypha = unless(({ calico }) => calico.variant === 'typha', 'with calico.variant: plain', 'remove it');
const withCalico: Effect = { ...clusterWide, unused: withPlugin('calico') };

export const networkRoleVars = {
  networkReady: buildReadyVars,
  kubeProxyRemoval: buildReadyVars,
  ipv6Service: ({ vars }: ClusterHost) => ({ apiPort: vars.cluster.apiPort }),
};

function buildReadyVars({ vars }: ClusterHost) {
  return { apiPort: vars.cluster.apiPort, ...networkPlugin(vars).ready(vars) };
}

const pluginEffects = Object.keys(pluginFields).map((key): readonly [string, Effect] => {
  const unused = withPlugin(key.replaceAll(/[A-Z]/g, '-$&').toLowerCase());
  return [
    `network.${key}`,
    { ...clusterWide, unused, read: ({ network }) => JSON.stringify(getAtPath(network, [key])) },
  ];
});

/** docs.tigera.io, "Install Typha": one replica per 200 nodes, and at least three in production. */
const checkTyphaLoad: ClusterCheck = (hosts) =>
  checkEach(hosts, (vars) => {
    const { variant, typhaReplicas } = vars.calico;
    const recommended = hosts.length > 50 ? Math.max(3, Math.ceil(hosts.length / 200)) : 1;
    if (vars.network.plugin !== 'calico' || variant !== 'typha' || typhaReplicas >= recommended) return [];
    const message = `${typhaReplicas} Typha replicas for ${formatCount(hosts.length, 'host')} are overloaded when one fails`;
    return at(['calico', 'typhaReplicas'], note(message, 'use at least 3 replicas, and one per 200 hosts'));
  });

export const networkFeature: Feature = {
  effects: {
    network: clusterWide,
    'network.kubeProxy': {
      scope: controlPlanes,
      ifDifferent: differs('kube-proxy runs on all nodes or on none', error),
    },
    ...Object.fromEntries(pluginEffects),
    ...versionEffect('calico', withCalico),
    calico: withCalico,
    'calico.typhaReplicas': { ...withCalico, unused: (vars) => withPlugin('calico')(vars) ?? withTypha(vars) },
    'calico.timeout': { scope: controlPlanes, unused: withPlugin('calico') },
  },
  rules: {
    'network.manifest.ports': portRange,
    'network.manifest.url': matching(
      /^(?:https?|file):\/\//,
      'an http, https or file URL',
      'use the URL of the raw file',
    ),
    'calico.autodetection': autodetection,
  },
  checks: [
    checkCalico,
    checkPodNetwork,
    onEachHost(checkPlugin, controlPlanes),
    checkCniPluginsOfNodes,
    checkTyphaLoad,
  ],
  generalChecks: [onEachHost(checkManifest)],
};
