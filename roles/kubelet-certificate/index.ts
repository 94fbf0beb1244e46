import { type Context, defineRole, pkg, refused } from '../../lib/index.ts';
import { controlPlaneTarget, findHealthyControlPlane, formatEndpoint } from '../../lib/kubernetes/internal.ts';
import { bootstrapToken, revokeJoinCredentials } from '../kubeadm-join/credentials.ts';
import { isLockedOut, kubeletBootstrapped, kubeletClientProbe } from './bootstrap.ts';
import { hasCaKeyProbe, locallySignedCertificate } from './sign-locally.ts';
import { type KubeletCertificateVars, kubeletCertificateVars } from './vars.ts';

/**
 * Afterwards the kubelet has a certificate that the API takes. It renews it itself while it runs; a machine that was off for too long is
 * locked out for good, and is introduced anew here; a control plane's gets one from the CA beside it, as there may be no API without it.
 */
export const kubeletCertificate = defineRole({
  name: 'kubelet-certificate',
  vars: kubeletCertificateVars,
  run: letIn,
});

async function letIn(context: Context, vars: KubeletCertificateVars): Promise<void> {
  const { host, read, ensure, note } = context;
  const client = await read(kubeletClientProbe);
  if (!isLockedOut(client)) {
    if (!client.followed) {
      note(
        'kubelet.conf holds a copy of the certificate, which nobody renews: let it name /var/lib/kubelet/pki/kubelet-client-current.pem (client-certificate, client-key)',
      );
    }
    return;
  }
  if (await read(hasCaKeyProbe)) {
    await ensure(pkg('openssl'), locallySignedCertificate(host.name));
    return;
  }
  const via = await findHealthyControlPlane(context, vars, host.name);
  if (via === undefined) {
    throw refused('no control plane with a ready API server can be reached', {
      fix: 'the kubelet asks the API for a new certificate: bring a control plane back first',
    });
  }
  const [minted] = await via.ensure(bootstrapToken(host.name));
  const token = minted.out;
  const introduction = token === undefined ? undefined : { server: `https://${formatEndpoint(vars)}`, token };
  try {
    await ensure(kubeletBootstrapped(host.name, introduction));
  } finally {
    await via.ensure(revokeJoinCredentials(host.name, token, controlPlaneTarget(via, vars), false));
  }
}

export { kubeletCertificateVars } from './vars.ts';
