import { kubePackagesVars } from '../../kube/kubeadm/packages.ts';
import { kubernetesRepo } from '../../kube/kubeadm/repository.ts';
import { defineRole, pkg } from '../../lib/index.ts';

const kubeadmPackageVars = kubePackagesVars.omit({ upgrade: true });

/**
 * Upgrades only the kubeadm package, from the repository of the target minor version. This is the first step of an
 * upgrade and affects nothing that is running.
 */
export const kubeadmPackage = defineRole({
  name: 'kubeadm-package',
  vars: kubeadmPackageVars,
  async run({ ensure }, { version, deb, rpm }) {
    await ensure(kubernetesRepo({ deb, rpm }), pkg(['kubeadm'], { version, hold: true }));
  },
});
