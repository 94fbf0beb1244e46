import { file, secret, sh, unit } from '../../../lib/index.ts';
import { command } from '../../../lib/resources/command.ts';
import { planRole } from '../../../lib/testing/plan.ts';
import { sandboxHost } from '../../support/sandbox-host.ts';
import { ensuring, type FaultCases, validate } from './case.ts';

export const cases: FaultCases = {
  'ambiguous-var': (folder) => validate(folder, { files: { 'group_vars/all.yaml': 'motd: "{{ domain }}"\n' } }),
  'secret-in-public-file': () => planRole(ensuring(() => [file('/etc/app.conf', { content: secret('hunter2-long') })])),
  async 'unless-program'() {
    const { run } = await sandboxHost();
    await run(
      ensuring(() => [command('mark', { run: sh`touch /etc/mark`, unless: sh`test -e /etc/mark || tets -e /` })]),
    );
  },
};
