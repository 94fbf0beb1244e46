import { downloadTools } from '../../kube/downloads/tools.ts';
import { cniPackageHeld, nodePackages } from '../../kube/kubeadm/packages.ts';
import { kubernetesRepo } from '../../kube/kubeadm/repository.ts';
import { defineRole, service } from '../../lib/index.ts';
import { choosePackages, kubePackagesInput } from './vars.ts';

/** Installs and holds kubeadm, kubelet and kubectl at an exact version. Workers need kubeadm too, in order to join. */
export const kubePackages = defineRole({
  name: 'kube-packages',
  vars: kubePackagesInput,
  async run(context, requested) {
    const vars = await choosePackages(context, requested);
    const packages = nodePackages(vars);

    await context.ensure(
      ...downloadTools(vars),
      kubernetesRepo({ deb: vars.deb, rpm: vars.rpm }),
      packages,
      cniPackageHeld(packages),
      // The kubelet is expected to crash-loop until kubeadm writes its configuration.
      service('kubelet.service', { enabled: true, running: 'any' }),
    );
  },
});
