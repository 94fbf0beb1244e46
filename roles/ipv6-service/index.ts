import { z } from 'zod';
import { isActingNode } from '../../kube/control-plane/nodes.ts';
import { clusterShape } from '../../kube/kubeadm/settings.ts';
import { manifest } from '../../kube/manifests/manifest.ts';
import { adminConf, ipv6DnsService } from '../../kube/paths.ts';
import { defineRole } from '../../lib/index.ts';

const ipv6ServiceVars = z.strictObject({
  controlPlaneGroup: clusterShape.controlPlaneGroup,
  apiPort: clusterShape.apiPort,
});

const service = {
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { namespace: 'kube-system', name: ipv6DnsService },
  spec: {
    ipFamilyPolicy: 'SingleStack',
    ipFamilies: ['IPv6'],
    selector: { 'k8s-app': 'kube-dns' },
    ports: [
      { name: 'dns', port: 53, protocol: 'UDP' },
      { name: 'dns-tcp', port: 53, protocol: 'TCP' },
    ],
  },
};

/**
 * Gives CoreDNS an IPv6 Service, through which `verify` and `status` test the IPv6 Service rules: kubeadm's own Services
 * have only IPv4 addresses. Run it on the control-plane nodes; the first healthy one applies it.
 */
export const ipv6Service = defineRole({
  name: 'ipv6-service',
  vars: ipv6ServiceVars,
  async run(context, vars) {
    if (!(await isActingNode(context, vars))) return;
    await context.ensure(manifest(ipv6DnsService, { kubeconfig: adminConf, documents: [service] }));
  },
});
