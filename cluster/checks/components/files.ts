import { fileComponent, fileComponents } from '../../../kube/kubeadm/component-files.ts';
import type { Problem } from '../../../lib/index.ts';
import type { ClusterVars } from '../../schema/index.ts';
import { at, error } from '../findings.ts';
import { findReservedFlag } from '../reserved-flags.ts';
import { getStackedVersion } from './etcd.ts';
import { etcdFlags } from './etcd-flag-names.ts';
import { checkFlags, flagsOf } from './flags.ts';

/** Checks that the `flag` of each file in `componentFiles` is one that the component has and that can name a file. */
export function checkFileFlagNames(vars: ClusterVars): readonly Problem[] {
  return fileComponent.options.flatMap((component) =>
    Object.entries(vars.componentFiles?.[component] ?? {}).flatMap(([name, { flag }]) => {
      if (flag === undefined) return [];
      const path = ['componentFiles', component, name, 'flag'];
      const reason = findReservedFlag(`${component}ExtraArgs`, flag);
      if (reason !== undefined) return at(path, error(`--${flag} cannot be set: ${reason}`, 'remove this file'));
      const program = fileComponents[component];
      const [vocabulary, version] =
        program === 'etcd' ? [etcdFlags, getStackedVersion(vars)] : [flagsOf(program), vars.versions.kubernetes];
      const problems = checkFlags(vocabulary, { path, flags: { [flag]: `/${name}` }, version }, {});
      return problems.map((problem) => ({ ...problem, path }));
    }),
  );
}
