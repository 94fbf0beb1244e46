import { fakeHosts, host } from '../../../entries/testing.ts';
import { commandOnce, sh, tasks } from '../../../lib/index.ts';
import type { FaultCases } from './case.ts';

const migrate = (app: string) =>
  tasks(app, ({ ensure }) => ensure(commandOnce('migrate', { run: sh`${app} migrate`, once: '001' })));

export const cases: FaultCases = {
  'once-other-script'() {
    const both = tasks('apps', async ({ use }) => {
      for (const app of ['shop', 'blog']) await use(migrate(app));
    });
    return fakeHosts({ hosts: [host('web1', '192.0.2.11')], state: {} }).run(both, 'web1');
  },
};
