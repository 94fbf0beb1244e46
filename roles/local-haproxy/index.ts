import { z } from 'zod';
import { restoreBackends } from '../../kube/endpoint/backend-state.ts';
import { checkLivenessPort, selinuxRules, validateConfig } from '../../kube/endpoint/haproxy.ts';
import { localAdminPaths, localConfig, localUnit } from '../../kube/endpoint/local-haproxy.ts';
import { oldWorkersWatched } from '../../kube/endpoint/old-workers.ts';
import { clusterShape } from '../../kube/kubeadm/settings.ts';
import {
  type AnyResource,
  command,
  defineRole,
  type Facts,
  fields,
  file,
  pkg,
  service,
  sh,
  takeover,
  unit,
  withRollback,
} from '../../lib/index.ts';
import { rootFile } from '../../lib/internal.ts';
import { haproxy } from '../haproxy/index.ts';

const localHaproxyVars = z.strictObject({
  ...haproxy.schema.shape,
  backends: haproxy.schema.shape.backends.unwrap(),
  address: fields.address.describe('loopback address to listen on'),
  port: clusterShape.apiPort.describe(
    'port to listen on; an API server with the same port needs --permit-port-sharing',
  ),
  localhostPort: fields.port.optional().describe('port on which to also listen at 127.0.0.1'),
  interval: fields.seconds.default(1).describe('seconds between /readyz checks of each API server'),
});

/** Runs haproxy on a node's loopback interface, in front of all API servers. */
export const localHaproxy = defineRole({
  name: 'local-haproxy',
  dir: import.meta.dirname,
  vars: localHaproxyVars,
  refuse: checkLivenessPort,
  async run(context, vars) {
    const { ensure, facts, template } = context;
    const installed = pkg('haproxy');
    const configFile = file(localConfig, {
      ...rootFile,
      content: template('haproxy.cfg.ejs', { localhostPort: undefined, ...vars, adminSocket: localAdminPaths.socket }),
      validate: validateConfig,
    });
    const unitFile = unit(localUnit, { content: template('konverge-haproxy.service.ejs', { config: localConfig }) });

    await ensure(
      takeover('local-haproxy', { of: [configFile, unitFile], allow: vars.takeOver }),
      installed,
      packageServiceDisabled(installed, facts),
      selinuxRules(facts),
      withRollback(
        configFile,
        unitFile,
        service(localUnit, {
          enabled: true,
          running: true,
          restartOn: [unitFile],
          reloadOn: [configFile],
          stayUpSeconds: 1,
        }),
      ),
      oldWorkersWatched(localUnit, localAdminPaths.socket),
    );

    await restoreBackends(context, vars.backends, localAdminPaths);
  },
});

/** Debian starts haproxy.service when it installs the package. If the package was there before, the service is the operator's. */
function packageServiceDisabled(installed: AnyResource, { os }: Facts): AnyResource {
  const changes = [{ path: 'stop and disable the unused service of the package' }];
  const disabled = command('disable haproxy.service', {
    changes,
    unless: sh`[ ! -L /etc/systemd/system/multi-user.target.wants/haproxy.service ]`,
    run: sh`systemctl disable --now haproxy.service`,
  });
  const resource: typeof disabled = {
    ...disabled,
    diff(state, prior) {
      if (os.family !== 'debian' || !prior.changed(installed)) return [];
      return prior.check === true ? changes : disabled.diff(state, prior);
    },
  };
  return resource;
}
