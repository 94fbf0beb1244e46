import { type AnyResource, asKonvergeError, type Facts, pkg, type Script, sh } from '../../lib/index.ts';

/** Matches a standard kernel of RHEL 10 or later: `6.12.0-55.el10_0.x86_64`, or with a variant such as `+64k`. */
const el10Kernel = /^(\d.*\.el[1-9]\d(?:_\d+)?)\.(?:x86_64(?:_v\d)?|aarch64)(?:\+([a-z0-9]+))?$/;

/** Whether the netfilter modules are in kernel-modules-extra, which cloud images do not include. */
export const needsExtraModules = ({ kernel, container }: Facts): boolean =>
  container === undefined && el10Kernel.test(kernel);

/** Returns the package with a kernel's netfilter modules, unless they come with the kernel. */
export function extraModulesPackage(kernel: string): { readonly name: string; readonly version: string } | undefined {
  const [, version, variant] = el10Kernel.exec(kernel) ?? [];
  const name = variant === undefined ? 'kernel-modules-extra' : `kernel-${variant}-modules-extra`;
  return version === undefined ? undefined : { name, version };
}

/** Prints `extra-modules VERSION` for each version of the package that the repositories have. */
export const printOfferedModules = (name: string): Script =>
  sh`timeout 30 dnf -q repoquery --queryformat 'extra-modules %{version}-%{release}\n' ${name} 2>/dev/null`;

export const outdatedKernelFix =
  'the running kernel is outdated: run `dnf upgrade` and reboot the host, then run again';

/**
 * Installs kernel-modules-extra for a kernel. By its plain name, dnf would install it for the latest kernel.
 * Several versions are installed side by side, so an older one is not a downgrade.
 */
export function extraModules({ kernel }: Pick<Facts, 'kernel'>, fix = outdatedKernelFix): AnyResource {
  const { name = '', version = '' } = extraModulesPackage(kernel) ?? {};
  const modules = pkg(name, { version, allowDowngrade: true });
  const resource: typeof modules = {
    ...modules,
    diff(state, prior) {
      const changes = modules.diff(state, prior);
      return changes.every(({ isDetail }) => isDetail === true) ? changes : [{ path: `install ${name}`, to: version }];
    },
    apply: (host, state, prior) =>
      modules.apply(host, state, prior).catch((thrown: unknown) => {
        const error = asKonvergeError(thrown);
        if (error.code !== 'PackageMissing') throw error;
        throw error.with({ fix });
      }),
  };
  return resource;
}
