import { kubePackagesVars, nodePackages } from '../../kube/kubeadm/packages.ts';
import { defineRole, packageRepo, service } from '../../lib/index.ts';

/** Installs and holds kubeadm, kubelet and kubectl at an exact version. Workers need kubeadm too, in order to join. */
export const kubePackages = defineRole({
  name: 'kube-packages',
  vars: kubePackagesVars,
  async run({ ensure }, vars) {
    await ensure(
      packageRepo('kubernetes', { deb: vars.deb, rpm: vars.rpm }),
      nodePackages(vars),
      // The kubelet is expected to crash-loop until kubeadm writes its configuration.
      service('kubelet.service', { enabled: true, running: 'any' }),
    );
  },
});

export { kubePackagesVars, /** @deprecated Internal. */ nodePackages } from '../../kube/kubeadm/packages.ts';
