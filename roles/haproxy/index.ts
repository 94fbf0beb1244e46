import { adminPaths, restoreBackends } from '../../kube/endpoint/backend-state.ts';
import { haproxyConfig, selinuxRules, validateConfig } from '../../kube/endpoint/haproxy.ts';
import { oldWorkersWatched } from '../../kube/endpoint/old-workers.ts';
import { showingSetting } from '../../kube/host/replacement.ts';
import { defineRole, file, pkg, service, sh, takeover, withRollback } from '../../lib/index.ts';
import { rootFile } from '../../lib/internal.ts';
import { backendsAreApiServers, listenersAreFree } from './checks.ts';
import { checkVars, defaultBackends, haproxyVars } from './vars.ts';

const unitName = 'haproxy.service';
const printListeners = sh`awk '$1 == "bind" { print $2 }' ${haproxyConfig}`;

/** Runs haproxy as a TCP load balancer in front of the ready Kubernetes API servers. It suits no other backends. */
export const haproxy = defineRole({
  name: 'haproxy',
  dir: import.meta.dirname,
  vars: haproxyVars,
  refuse: checkVars,
  async run(context, vars) {
    const { ensure, facts, template } = context;
    const backends = vars.backends ?? defaultBackends(context.inventory);
    const listener = `${vars.address ?? '*'}:${vars.port}`;
    // `transparent` lets haproxy listen on the virtual IP while another node holds it.
    const bind = vars.address === undefined ? listener : `${listener} transparent`;
    const liveness = `127.0.0.1:${vars.livenessPort}`;

    const config = showingSetting(
      { name: 'listeners', current: printListeners, desired: [listener, liveness] },
      file(haproxyConfig, {
        ...rootFile,
        content: template('haproxy.cfg.ejs', { ...vars, backends, bind, adminSocket: adminPaths.socket }),
        validate: validateConfig,
        backup: true,
      }),
    );
    // `stayUpSeconds` also repeats a reload that an earlier run has left unverified.
    const running = service(unitName, { enabled: true, running: true, reloadOn: [config], stayUpSeconds: 1 });

    await ensure(
      takeover('haproxy', { of: [config], allow: vars.takeOver }),
      // On a virtual IP, haproxy shares its port with the API server.
      listenersAreFree(vars.address === undefined ? [listener, liveness] : [liveness]),
      pkg('haproxy'),
      ...selinuxRules(facts),
      withRollback(config, running, backendsAreApiServers(vars.livenessPort, vars.interval)),
    );

    // A reload leaves old workers with open connections, and an interrupted run may have left a backend drained.
    await ensure(oldWorkersWatched(unitName, adminPaths.socket));
    await restoreBackends(context, backends);
  },
});
