import { catalogueShape, fromCatalogue, withVersion } from '../../kube/downloads/defaults.ts';
import { packageRepositories } from '../../kube/downloads/sources.ts';
import { downloadTools, toolsUnless } from '../../kube/downloads/tools.ts';
import { cniPackageHeld, kubePackagesVars, nodePackages } from '../../kube/kubeadm/packages.ts';
import { withDefaults } from '../../kube/with-defaults.ts';
import { defineRole, packageRepo, service } from '../../lib/index.ts';

const { shape } = kubePackagesVars;

const kubePackagesInput = kubePackagesVars
  .extend({
    /** The version of kubeadm, kubelet and kubectl. Default: `kubernetes`. */
    version: shape.version.optional().describe('version of kubeadm, kubelet and kubectl; default: `kubernetes`'),
    /** Your own signed apt repository. */
    deb: shape.deb.optional().describe('signed apt repository; default: that of `mirror`'),
    /** Your own signed dnf repository. */
    rpm: shape.rpm.optional().describe('signed dnf repository; default: that of `mirror`'),
    ...catalogueShape,
  })
  .transform(
    fromCatalogue((vars, catalogue) => {
      const version = vars.version ?? catalogue.versions.kubernetes;
      const { deb, rpm } = packageRepositories(withVersion(catalogue, 'kubernetes', version));
      return { ...vars, ...toolsUnless(vars.deb ?? vars.rpm), version, deb: vars.deb ?? deb, rpm: vars.rpm ?? rpm };
    }),
  );

const role = defineRole({
  name: 'kube-packages',
  vars: kubePackagesInput,
  async run({ ensure }, vars) {
    const packages = nodePackages(vars);
    await ensure(
      ...downloadTools(vars),
      packageRepo('kubernetes', { deb: vars.deb, rpm: vars.rpm }),
      packages,
      cniPackageHeld(packages),
      // The kubelet is expected to crash-loop until kubeadm writes its configuration.
      service('kubelet.service', { enabled: true, running: 'any' }),
    );
  },
});

/** Installs and holds kubeadm, kubelet and kubectl at an exact version. Workers need kubeadm too, in order to join. */
export const kubePackages = withDefaults(kubePackagesVars, role);

export { kubePackagesVars, /** @deprecated Internal. */ nodePackages } from '../../kube/kubeadm/packages.ts';
