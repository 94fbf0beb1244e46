import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { readKubesprayInventory } from '../../../commands/import-kubespray/command.ts';
import { formatImportReport } from '../../../commands/import-kubespray/report.ts';
import { translateInventory } from '../../../commands/import-kubespray/translate-inventory.ts';
import { writeInventory } from '../../../commands/import-kubespray/write-inventory.ts';
import { clusterVars } from '../../../entries/cluster.ts';
import { createInventoryFolder } from '../../support/inventory.ts';

const hosts = '[kube_control_plane]\nc1 ip=192.0.2.11\nc2 ip=192.0.2.12\n[kube_node]\nw1 ip=192.0.2.21\n';
const withEtcd = `${hosts}[etcd]\ne1 ip=192.0.2.31\n`;

function runImport(files: Readonly<Record<string, string>>) {
  const source = createInventoryFolder({ '/inventory.ini': withEtcd, ...files });
  const inventory = readKubesprayInventory(source, { required: ['controlPlane', 'workers'], optional: ['etcd'] });
  const translations = translateInventory(inventory, clusterVars, { kubernetes: '1.36.4' });
  const folder = join(source, 'out');
  const groups = ['controlPlane', 'workers', 'etcd'];
  writeInventory({ folder, schemaFile: 'group_vars/schema.json', groups }, inventory, translations);
  const read = (file: string): string =>
    existsSync(join(folder, file)) ? readFileSync(join(folder, file), 'utf8') : '';
  const report = formatImportReport(inventory, translations);
  const section = (title: string): string => report.split('\n\n').find((text) => text.startsWith(title)) ?? '';
  return { report, section, read, all: parse(read('group_vars/all.yaml')) };
}

describe('all.yaml', () => {
  it.each<[string, Readonly<Record<string, string>>, object]>([
    [
      "Kubespray's defaults",
      {},
      {
        cluster: { etcd: 'external', podSubnet: '10.233.64.0/18' },
        calico: { encapsulation: 'vxlan', mode: 'Always', variant: 'plain' },
        kubeadm: { kubeProxy: { mode: 'ipvs' }, kubelet: { kubeReserved: { memory: '256Mi' } } },
        etcd: { electionTimeout: 5000 },
      },
    ],
    [
      "dual stack with Kubespray's IPv6 networks",
      { 'k8s_cluster.yml': 'ipv6_stack: true' },
      { cluster: { podSubnet: ['10.233.64.0/18', 'fd85:ee78:d8a6:8607::1:0/112'] } },
    ],
    [
      'add-ons with and without settings',
      { 'k8s_cluster.yml': 'metrics_server_enabled: true\nmetallb_enabled: true\nmetallb_ip_range: [192.0.2.64/28]' },
      {
        addons: {
          'metrics-server': true,
          metallb: { pools: { default: ['192.0.2.64/28'] } },
          'nodelocal-dns': { address: '169.254.25.10' },
        },
      },
    ],
    ['IPIP alone', { 'all.yml': 'calico_ipip_mode: Always' }, { calico: { encapsulation: 'ipip', mode: 'Always' } }],
    [
      'no encapsulation',
      { 'all.yml': 'calico_vxlan_mode: Never' },
      { calico: { encapsulation: 'ipip', mode: 'Never' } },
    ],
    [
      'control-plane nodes in kube_node',
      { '/inventory.ini': `${hosts}c1\nc2\n` },
      { kubeadm: { taintControlPlanes: false }, cluster: { etcd: 'stacked' } },
    ],
    [
      'a cluster setting in the file of one group',
      { 'etcd.yml': 'etcd_deployment_type: kubeadm', 'k8s_cluster.yml': 'kube_version: v1.35.4' },
      {
        cluster: { etcd: 'stacked' },
        versions: { kubernetes: '1.35.4' },
        kubeadm: { etcdExtraArgs: { 'heartbeat-interval': '250' } },
      },
    ],
    [
      'extra arguments over defaults',
      {
        'all.yml':
          'kube_kubeadm_scheduler_extra_args: { profiling: true }\nkubelet_config_extra_args: { kubeReserved: { cpu: 1 } }',
      },
      { kubeadm: { schedulerExtraArgs: { profiling: 'true' }, kubelet: { kubeReserved: { cpu: 1, pid: '1000' } } } },
    ],
    [
      'registries from two vars',
      {
        'all.yml': `containerd_insecure_registries: { '192.0.2.5:5000': 'http://192.0.2.5:5000' }
containerd_registries_mirrors: [{ prefix: docker.io, server: 'https://docker.io', mirrors: [{ host: 'https://m.test' }] }]`,
      },
      {
        containerd: {
          registries: { '192.0.2.5:5000': { skipVerify: true }, 'docker.io': { mirrors: ['https://m.test'] } },
        },
      },
    ],
  ])('has %s', (_, files, expected) => {
    expect(runImport(files).all).toMatchObject(expected);
  });

  it("has nothing from the project's own vars", () => {
    const { all } = runImport({});
    expect(Object.keys(all).toSorted()).toEqual(['addons', 'calico', 'cluster', 'etcd', 'kubeadm', 'versions']);
    expect(all.versions).toEqual({ kubernetes: '1.36.4' });
    expect(Object.keys(all.cluster)).not.toContain('endpoint');
  });
});

it('removes the taint only from the control-plane node that is in kube_node', () => {
  const { read } = runImport({ '/inventory.ini': `${hosts}c2\n` });
  expect(read('hosts.ts').match(/^.*taintControlPlanes: false/gm)).toEqual([expect.stringContaining('c2:')]);
});

const [manual, review, harmless] = ['Settings that cannot', 'Other vars', 'Vars that make no'];

it.each([
  ['peer_with_router: true', manual, 'peer_with_router'],
  ['kube_proxy_remove: true', manual, 'kube_proxy_remove'],
  ['nat_outgoing: false', manual, 'nat_outgoing'],
  ['calico_network_backend: bird', manual, 'calico_network_backend'],
  ['bin_dir: /opt/bin', manual, 'enable_dns_autoscaler: true'],
  ['preinstall_selinux_state: disabled', manual, 'preinstall_selinux_state'],
  ['ipv4_stack: false\nipv6_stack: true', manual, 'ipv4_stack'],
  ['kube_network_plugin: kube-ovn', manual, 'kube_network_plugin'],
  [
    'coredns_external_zones: [{ zones: [a.test, "b.test:1053"], nameservers: [192.0.2.53] }]',
    manual,
    'zones: b.test:1053',
  ],
  [
    'metallb_enabled: true\nmetallb_config: { address_pools: { a: { auto_assign: false }, b: {} }, layer2: [a], layer3: { x: 1 } }',
    manual,
    'layer3, auto_assign of a, no layer2 for b',
  ],
  ['etcd_deployment_type: kubeadm\netcd_version: 3.5.9', manual, 'etcd_version'],
  ['kube_oidc_auth: true\nkube_oidc_ca_file: /etc/ca.pem', manual, 'kube_oidc_ca_file'],
  ['loadbalancer_apiserver: { address: 192.0.2.9 }\nloadbalancer_apiserver_localhost: true', manual, '_localhost'],
  ['http_proxy: http://svc:sesame@p.test\nno_proxy: a.test', manual, 'no_proxy'],
  ['containerd_registry_auth: [{ password: sesame }]', manual, 'containerd.logins'],
  ['timezone: !env PATH', manual, 'set timezone manually'],
  [
    'containerd_registries_mirrors: [{ prefix: a.io, mirrors: [{ host: x, skip_verify: true, capabilities: [pull] }, { host: y, header: { a: sesame } }] }]',
    manual,
    'skip_verify of a.io, capabilities of a.io, header of a.io',
  ],
  ['a_new_feature_password: sesame', review, 'a_new_feature_password'],
  ['enable_network_policy: false', review, 'enable_network_policy'],
  ['ndots: 5', review, 'ndots'],
  ['skydns_server: 10.233.0.53', review, 'skydns_server'],
  ['metallb_enabled: "{{ a | b }}"\nmetallb_port: 1', review, 'metallb_port'],
  ['kube_network_plugin: cilium\ncilium_debug: true', review, 'cilium_debug'],
  ['kube_network_plugin: cilium\ncilium_encryption_enabled: true', manual, 'cilium_encryption_enabled'],
  ['access_ip: 198.51.100.1', review, 'access_ip'],
  ['access_ip: "{{ ip }}"', harmless, 'access_ip'],
  ['cilium_mtu: 1400', harmless, 'cilium_mtu'],
  ['kube_network_plugin: cilium\ncalico_mtu: 1400', harmless, 'calico_mtu'],
  ['kube_vip_enabled: false\nkube_vip_address: 192.0.2.9', harmless, 'kube_vip_address'],
  ['kube_vip_enabled: true\nkube_vip_address: 192.0.2.9', 'Other differences', 'replace kube-vip (kube_vip_enabled)'],
  ['kube_vip_enabled: true\nkube_vip_controlplane_enabled: false', manual, 'kube_vip_enabled: true (put'],
  ['kube_vip_enabled: true\nkube_vip_address: 192.0.2.9\nkube_vip_bgp_enabled: true', manual, 'keepalived has no BGP'],
  ['kube_apiserver_enable_admission_plugins: [EventRateLimit, PodSecurity]', manual, 'plugins: EventRateLimit (left'],
  ['typha_replicas: 3', harmless, 'typha_replicas'],
  ['ntp_enabled: false\nntp_timezone: Asia/Tokyo', harmless, 'ntp_enabled, ntp_timezone'],
  ['kubeadm_patches: { enabled: false, source_dir: "{{ inventory_dir }}/p" }', harmless, 'kubeadm_patches'],
  ['bin_dir: /opt/bin\nndots: 2\nkube_pods_subnet_ipv6: fd00::/64', harmless, 'bin_dir, kube_pods_subnet_ipv6, ndots'],
])('%s is listed under "%s"', (vars, title, text) => {
  const { report, section, read } = runImport({ 'all.yml': vars });
  expect(section(title)).toContain(text);
  expect(report + read('group_vars/all.yaml')).not.toContain('sesame');
});

it('names route reflectors and hosts that are left out', () => {
  const { section } = runImport({ '/inventory.ini': `${hosts}[calico_rr]\nw1\nrr ip=192.0.2.41\n` });
  expect(section('Other differences')).toMatch(/ignored hosts .*: rr\b[^]*route reflectors .* w1/);
});

describe('a directory with several inventory files', () => {
  const empty = '[kube_control_plane]\n[kube_node]\n';

  it.each([
    [empty, /hosts\.ini: 3 hosts/],
    ['[other]\n', /another inventory file was skipped/],
    [hosts, /inventory\.ini: 3 hosts/],
  ])('is read if inventory.ini has %j', (text, expected) => {
    expect(runImport({ '/inventory.ini': text, '/hosts.ini': hosts }).report).toMatch(expected);
  });

  it.each([
    [withEtcd, hosts, 'list different hosts'],
    [empty, empty, 'no hosts found'],
    [empty, '[other]\n', 'no group matches'],
  ])('is rejected with %j and %j', (first, second, message) => {
    expect(() => runImport({ '/inventory.ini': first, '/hosts.ini': second })).toThrow(message);
  });
});
