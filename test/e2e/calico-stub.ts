import type { ContainerName } from '../lab/layout.ts';
import { calicoManifestUrl } from '../lab/layout.ts';
import { overrides } from '../lab/overrides.ts';
import { ssh } from './site.ts';

/** Applies the lab's stub of Calico with kubectl, for a cluster that konverge did not build. */
export async function installCalicoStub(controlPlane: ContainerName, namespace = 'kube-system'): Promise<void> {
  const manifest = (await (await fetch(calicoManifestUrl)).text()).replaceAll('kube-system', namespace);
  ssh(
    controlPlane,
    'kubectl --kubeconfig /etc/kubernetes/admin.conf apply -f -',
    manifest.replaceAll('quay.io/calico', overrides.mirror.calicoImages),
  );
}
