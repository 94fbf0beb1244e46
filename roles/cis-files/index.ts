import { z } from 'zod';
import { defineRole, type Resource } from '../../lib/index.ts';
import { planned, type RunProgress, withinSummary } from '../../lib/internal.ts';
import { fileListingProbe, listCorrections } from './files.ts';

const cisFilesVars = z.strictObject({});

/** For `--check`, which cannot see the files that kubeadm or a package would write before this role runs. */
const newFiles: Resource<undefined> = {
  ...planned('cis-files', 'new files', []),
  diff: (_state, { hasChangedHost }: RunProgress) =>
    hasChangedHost?.() === true ? [{ path: 'restrict their modes', dependsOn: 'the earlier changes' }] : [],
};

/**
 * Restricts the modes and owners of the files that kubeadm and the kubelet's packages write. It only takes permissions
 * away and leaves modification times alone, so nothing restarts.
 */
export const cisFiles = defineRole({
  name: 'cis-files',
  vars: cisFilesVars,
  async run({ check, ensure, read }) {
    const corrections = listCorrections(await read(fileListingProbe()));
    await withinSummary(newFiles, () => ensure(check && newFiles, corrections));
  },
});
