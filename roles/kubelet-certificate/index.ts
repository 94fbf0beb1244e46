import { z } from 'zod';
import { controlPlaneTarget, requireControlPlane } from '../../kube/control-plane/nodes.ts';
import { bootstrapToken, revokeJoinCredentials } from '../../kube/kubeadm/join-credentials.ts';
import { clusterShape, formatEndpoint } from '../../kube/kubeadm/settings.ts';
import { type Context, defineRole, pkg } from '../../lib/index.ts';
import {
  hasCaKeyProbe,
  isLockedOut,
  kubeletBootstrapped,
  kubeletClientProbe,
  locallySignedCertificate,
  rotatedCertificateInUse,
} from './bootstrap.ts';

const kubeletCertificateVars = z.strictObject({
  endpoint: clusterShape.endpoint,
  endpointPort: clusterShape.endpointPort,
  controlPlaneGroup: clusterShape.controlPlaneGroup,
  apiPort: clusterShape.apiPort,
});

type KubeletCertificateVars = z.output<typeof kubeletCertificateVars>;

/**
 * Replaces a missing or expired kubelet client certificate. A running kubelet rotates its certificate, but cannot
 * recover once it has expired. Workers repeat the TLS bootstrap. Control-plane nodes sign with the local CA, because
 * the API server may be down without their kubelet.
 */
export const kubeletCertificate = defineRole({
  name: 'kubelet-certificate',
  vars: kubeletCertificateVars,
  run: renewCertificate,
});

async function renewCertificate(context: Context, vars: KubeletCertificateVars): Promise<void> {
  const { host, read, ensure } = context;
  const client = await read(kubeletClientProbe);
  if (!isLockedOut(client)) {
    if (client.embedsCertificate) await ensure(rotatedCertificateInUse);
    return;
  }
  if (await read(hasCaKeyProbe)) {
    await ensure(pkg('openssl'), locallySignedCertificate(host.name));
    return;
  }
  const fix = 'recover a control-plane node first: the kubelet requests its new certificate from the API server';
  const via = await requireControlPlane(context, vars, fix, host.name);
  const [created] = await via.ensure(bootstrapToken(host.name));
  const token = created.out;
  const credentials = token === undefined ? undefined : { server: `https://${formatEndpoint(vars)}`, token };
  try {
    await ensure(kubeletBootstrapped(host.name, credentials));
  } finally {
    await via.ensure(revokeJoinCredentials(host.name, token, controlPlaneTarget(via, vars), false));
  }
}
