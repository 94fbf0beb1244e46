import { z } from 'zod';
import { defineRole } from '../../lib/index.ts';
import { fileListingProbe, listCorrections } from './files.ts';

const cisFilesVars = z.strictObject({});

/**
 * Restricts the modes and owners of the files that kubeadm and the kubelet's packages write. It only takes permissions
 * away and leaves modification times alone, so nothing restarts.
 */
export const cisFiles = defineRole({
  name: 'cis-files',
  vars: cisFilesVars,
  async run({ ensure, read }) {
    await ensure(listCorrections(await read(fileListingProbe())));
  },
});
