import { expect, test } from 'vitest';
import { type ZodType, z } from 'zod';
import { buildCalicoVars } from '../../cluster/features/network/plugins/calico.ts';
import { buildNetworkManifestVars } from '../../cluster/features/network/plugins/manifest.ts';
import { roleVars } from '../../cluster/role-vars.ts';
import { type ClusterVars, clusterVars } from '../../cluster/vars.ts';
import { createCluster } from '../../lib/inventory/cluster.ts';
import type { HostView } from '../../lib/inventory/types.ts';
import { camelCase, loadRoleSchema, roleNames } from '../../scripts/roles.ts';
import { inventories } from '../cluster/inventories.ts';
import { loadFixture } from '../support/inventory.ts';

const schemaKeys = (schema: ZodType): readonly string[] =>
  Object.keys(z.toJSONSchema(schema, { io: 'input', unrepresentable: 'any' }).properties ?? {});

const vars: Readonly<Record<string, ZodType>> = clusterVars.shape;

/** Adds every key of the role's section to the host's vars, including optional keys without a default. */
function withAllKeys(host: HostView<ClusterVars>, role: string): HostView<ClusterVars> {
  const [schema, section] = [vars[role], Object.entries(host.vars).find(([name]) => name === role)?.[1]];
  const names = schema === undefined ? [] : schemaKeys(schema);
  if (names.length === 0 || typeof section !== 'object' || Array.isArray(section)) return host;
  const all = { ...Object.fromEntries(names.map((name) => [name, undefined])), ...section };
  return { ...host, vars: Object.assign({}, host.vars, { [role]: all }) };
}

/** Settings that reach a role only if they are set. */
const optionalSettings = {
  files: {
    'all.yaml': `cluster: { podSubnet: [10.244.0.0/16, 'fd00:1::/56'], serviceSubnet: [10.96.0.0/16, 'fd00:2::/112'] }
versions: { kubernetes: '1.34.3' }
network: { plugin: cilium, kubeProxy: false }
coredns: { upstreams: [192.0.2.53], resources: { limits: { memory: 300Mi } }, onePerNode: true }
kubeadm: { repairDrift: true, kubelet: { serverTLSBootstrap: true }, pods: { apiServer: { env: { GOGC: '50' } } } }
certificates: { validityDays: 730, caValidityDays: 7300, authorities: {} }
drain: { workloadSeconds: 60, useMaxUnavailable: true, pauseSeconds: 5, ignoreAdmissionErrors: true }
firewall: rules
takeOver: true
ignoreRemovedApis: [flowcontrol.apiserver.k8s.io/v1beta3]
buildkit: { enabled: true }
proxy: { http: 'http://proxy.example:3128', except: [.corp.example] }
mirror: { extends: upstream, packageMirror: { rocky: 'http://nexus.corp.example/rocky' } }
security: { encryption: false }
staticPods: { a.yaml: '{ apiVersion: v1, kind: Pod, metadata: { name: a }, spec: { containers: [{ name: a, image: a }] } }' }
componentFiles: { kubelet: { resolv.conf: { content: 'nameserver 192.0.2.53', flag: resolv-conf } } }
`,
  },
  hosts: { mn01: { address: '192.168.10.11', ipv6Address: 'fd00::11' } },
  groups: { controlPlane: ['mn01'], workers: [] },
};

/** Settings that the above exclude. */
const otherSettings = {
  files: {
    'all.yaml': `versions: { kubernetes: '1.34.3' }
buildkit: { enabled: false }
kubeadm: { kubelet: { shutdownGracePeriod: 60s } }
`,
  },
};

/** Collects the vars that site.ts passes to each role, over all test inventories. */
async function passedVars(): Promise<ReadonlyMap<string, ReadonlySet<string>>> {
  const names = new Map<string, Set<string>>();
  for (const inventory of [...Object.values(inventories), optionalSettings, otherSettings]) {
    const loaded = await loadFixture(inventory);
    const { group } = createCluster(loaded, ['etcd']);
    const all = { ...roleVars(group), calico: buildCalicoVars, networkManifest: buildNetworkManifestVars };
    for (const [role, select] of Object.entries(all)) {
      const known = names.get(role) ?? new Set();
      for (const host of loaded.hosts) for (const name of Object.keys(select(withAllKeys(host, role)))) known.add(name);
      names.set(role, known);
    }
  }
  return names;
}

/** Vars that a playbook sets itself: group names, and the options of single playbooks. */
const setByPlaybook =
  /Group$|: (upgrade|before|renewBelow|force|forceRenewal|standalone|leaving|drainSeconds|deleteUnmanagedPods|abandonLocalVolumes|givenUp|step|onlyUpdate)$|^sysctl: name$|^restore(-member)?: (from|sha256|id)$|^upgrade-preflight: (runc|skippedHosts)$|^verify: (skippedHosts|managedPodsOnly)$/;

/** Vars that cluster/ derives only for some versions, or in steps that it builds itself. */
const derivedElsewhere =
  /^(calico-images|endpoint-change|local-haproxy|calico-preflight|etcd-intermediate|release-preflight|network-preflight|plugin-preflight|pod-security-preflight|secrets-encryption|node-metadata): |^network-ready: namespace$|^kube-proxy-(config: required|removal: namespace)$|^kubelet-serving: delegate$|^certificate-schedule: usesBundle$|^calico: refuseDowngrade$|^haproxy: address$|^static-pods: nodesWithoutEndpointPod$|^firewalld: serviceNetworks$|: (refuseCalicoDowngrade|endpointMode|keepEndpoint|formerRegistry|noteCappedReplicas|afterIntermediate|batchNodes)$/;

/** Vars with which a role on its own finds the release that a cluster passes to it. */
const selectsRelease = /: (kubernetes|mirror|checksums)$|^(runc|crictl|nerdctl): version$/;

test('every role var can be set in group_vars or is derived from the inventory', async () => {
  const passed = await passedVars();
  const unreachable: string[] = [];
  for (const role of roleNames()) {
    const name = camelCase(role);
    const missing = schemaKeys(await loadRoleSchema(role)).filter(
      (key) =>
        passed.get(name)?.has(key) !== true &&
        ![setByPlaybook, derivedElsewhere, selectsRelease].some((pattern) => pattern.test(`${role}: ${key}`)),
    );
    unreachable.push(...missing.map((key) => `${role}: ${key}`));
  }
  expect(unreachable).toEqual([]);
});
