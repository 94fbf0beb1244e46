import { archive, defineRole, file, sourceFor } from '../../lib/index.ts';
import { criSocket } from '../../lib/kubernetes/internal.ts';
import { crictlVars } from './vars.ts';

/** Afterwards crictl is installed and asks the one runtime there is, instead of trying a list of old sockets. */
export const crictl = defineRole({
  name: 'crictl',
  dir: import.meta.dirname,
  vars: crictlVars,
  async run({ facts, ensure, template }, { source, timeout, socket = criSocket }) {
    await ensure(
      archive('/usr/local/bin', {
        name: 'crictl',
        ...sourceFor(facts, 'crictl', source),
        members: { crictl: 'crictl' },
      }),
      file('/etc/crictl.yaml', { content: template('crictl.yaml.ejs', { socket, timeout }) }),
    );
  },
});

export { crictlSettings, crictlVars } from './vars.ts';
