import { catalogueShape, fromCatalogue, withVersion } from '../../kube/downloads/defaults.ts';
import { packageRepositories } from '../../kube/downloads/sources.ts';
import { toolsUnless } from '../../kube/downloads/tools.ts';
import { kubePackagesVars } from '../../kube/kubeadm/packages.ts';
import { trustingMirror } from '../../kube/kubeadm/repository.ts';

const { shape } = kubePackagesVars;

/** The vars that the role accepts. Add a var in kube/kubeadm/packages.ts; this schema only derives the omitted ones. */
export const kubePackagesInput = kubePackagesVars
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
      const { deb, rpm } = trustingMirror(packageRepositories(withVersion(catalogue, 'kubernetes', version)));
      return { ...vars, ...toolsUnless(vars.deb ?? vars.rpm), version, deb: vars.deb ?? deb, rpm: vars.rpm ?? rpm };
    }),
  );
