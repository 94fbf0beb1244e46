import { defineRole, z } from 'konverge';
import { group } from '../../resources/group.ts';

export const operators = defineRole({
  name: 'operators',
  vars: z.strictObject({ gid: z.int().min(1000).default(2000) }),
  async run({ ensure }, { gid }) {
    await ensure(group('operators', { gid }));
  },
});
