import { defineRole, fields, file, service, z } from 'konverge';

export const journaldVars = z.strictObject({
  maxUse: fields.pattern(/^\d+[MG]$/, 'is no size', '500M').describe('disk space for all journals together'),
  days: z.int().min(1).default(30).describe('older entries go'),
});

/** Afterwards the journal survives a reboot and stays within its limits. */
export const journald = defineRole({
  name: 'journald',
  dir: import.meta.dirname,
  vars: journaldVars,
  refuse: ({ maxUse }) =>
    maxUse.startsWith('0') ? [{ message: 'journald takes a limit of 0 for none at all', mend: 'take 1M or more' }] : [],
  async run({ ensure, facts, note, template }, vars) {
    if (facts.container !== undefined) return note('a container: its journal is left to the machine');
    const limits = file('/etc/systemd/journald.conf.d/50-limits.conf', {
      content: template('limits.conf.ejs', vars),
    });
    await ensure(limits, service('systemd-journald.service', { running: true, restartOn: [limits] }));
  },
});
