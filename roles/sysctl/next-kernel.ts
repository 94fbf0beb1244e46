// An update of RHEL 10 can install a kernel without its netfilter modules. The pod network would fail after the next boot.

import { extraModules, extraModulesPackage, printOfferedModules } from '../../kube/host/extra-modules.ts';
import { parseReport, type Report, reports } from '../../kube/host/report.ts';
import { kubeletConf } from '../../kube/paths.ts';
import { type AnyResource, type Context, type Facts, type Probe, sh } from '../../lib/index.ts';
import { named, withQuery } from '../../lib/internal.ts';

/** Reads the newest kernel, which boots by default, if it lacks the netfilter modules. */
const nextKernelProbe = (kernel: string): Probe<Report> =>
  withQuery(
    { kind: 'fixed', output: '' },
    {
      script: named(
        'next-kernel',
        sh`newest=$(printf '%s\n' /lib/modules/*/vmlinuz | cut -d / -f 4 | sort -V | tail -n 1)
if [ "$newest" != ${kernel} ] && ! grep -qs br_netfilter "/lib/modules/$newest/modules.dep"; then
  echo "kernel $newest"
  if [ -e ${kubeletConf} ]; then echo 'joined yes'; ${printOfferedModules(extraModulesPackage(kernel)?.name ?? '')}; fi
fi
exit 0`,
      ),
      parse: (out: Buffer) => parseReport(out.toString()),
      assumed: parseReport(''),
    },
  );

/** Returns the package of the next kernel's modules. If no repository has it, a new host fails, and a node gets a note. */
export async function nextKernelModules({
  facts,
  note,
  read,
}: Pick<Context, 'note' | 'read'> & { readonly facts: Pick<Facts, 'kernel'> }): Promise<readonly AnyResource[]> {
  const report = await read(nextKernelProbe(facts.kernel));
  const [kernel = ''] = report('kernel');
  const modules = extraModulesPackage(kernel);
  if (modules === undefined) return [];

  const fix = `run \`dnf upgrade\`, or remove the kernel ${kernel}`;
  if (!reports(report, 'joined') || report('extra-modules').includes(modules.version)) {
    return [extraModules({ kernel }, fix)];
  }
  note(
    `no repository has ${modules.name} for the newest kernel, so the pod network would fail after a reboot; ${fix}`,
    {
      id: 'next-kernel-modules',
    },
  );
  return [];
}
