import { listControlPlanes } from '../../kube/control-plane/nodes.ts';
import { adminPaths, restoreBackends } from '../../kube/endpoint/backend-state.ts';
import {
  checkLivenessPort,
  configLoaded,
  haproxyConfig,
  selinuxRules,
  validateConfig,
} from '../../kube/endpoint/haproxy.ts';
import { oldWorkersWatched } from '../../kube/endpoint/old-workers.ts';
import { showingSetting } from '../../kube/host/replacement.ts';
import { defaultApiPort, defaultControlPlaneGroup } from '../../kube/kubeadm/settings.ts';
import { withDefaults } from '../../kube/with-defaults.ts';
import {
  type Context,
  defineRole,
  file,
  type HostView,
  pkg,
  service,
  sh,
  takeover,
  withRollback,
} from '../../lib/index.ts';
import { problemIf } from '../../lib/internal.ts';
import { listenersAreFree, wrongBackendsProbe } from './checks.ts';
import { type Backends, haproxyVars, input } from './vars.ts';

const unitName = 'haproxy.service';

const defaultBackends = (inventory: readonly HostView[]): Backends =>
  listControlPlanes(inventory, defaultControlPlaneGroup).map(({ name, address }) => ({
    name,
    address,
    port: defaultApiPort,
  }));

const role = defineRole({
  name: 'haproxy',
  dir: import.meta.dirname,
  vars: input,
  refuse: ({ port, address, livenessPort, backends }, host, inventory) => [
    ...problemIf(backends === undefined && defaultBackends(inventory).length === 0, {
      message: `haproxy has no backends, because no host is in the group ${defaultControlPlaneGroup}`,
      fix: 'add the group to the inventory, or set backends',
    }),
    ...(backends ?? defaultBackends(inventory)).flatMap((backend) =>
      problemIf(
        backend.address === host.address &&
          (backend.port === livenessPort || (backend.port === port && address === undefined)),
        {
          message: `haproxy cannot listen on port ${backend.port}: the API server on this host uses it`,
          fix: 'choose another port, such as 8443',
        },
      ),
    ),
    ...checkLivenessPort({ port, livenessPort }),
  ],
  async run(context, vars) {
    const { ensure, facts, template } = context;
    const backends = vars.backends ?? defaultBackends(context.inventory);
    const listener = `${vars.address ?? '*'}:${vars.port}`;
    // `transparent` lets haproxy listen on the virtual IP while another node holds it.
    const bind = vars.address === undefined ? listener : `${listener} transparent`;
    const liveness = `127.0.0.1:${vars.livenessPort}`;

    const configFile = showingSetting(
      {
        name: 'listeners',
        current: sh`awk '$1 == "bind" { print $2 }' ${haproxyConfig}`,
        desired: [listener, liveness],
      },
      file(haproxyConfig, {
        content: template('haproxy.cfg.ejs', { ...vars, backends, bind, adminSocket: adminPaths.socket }),
        validate: validateConfig,
        backup: true,
      }),
    );
    const running = service(unitName, {
      enabled: true,
      running: true,
      reloadOn: [configFile],
      verify: configLoaded(unitName, haproxyConfig),
    });

    const outcomes = await ensure(
      takeover('haproxy', { of: [configFile], allow: vars.takeOver }),
      // On a virtual IP, haproxy shares its port with the API server.
      listenersAreFree(vars.address === undefined ? [listener, liveness] : [liveness]),
      pkg('haproxy'),
      ...selinuxRules(facts),
      ...withRollback(configFile, running),
    );
    // The last outcome is that of withRollback itself.
    if (outcomes.at(-2)?.status === 'changed') await noteWrongBackends(context, vars.livenessPort);

    await ensure(oldWorkersWatched(unitName, adminPaths.socket));
    await restoreBackends(context, backends);
  },
});

/** Runs haproxy as a TCP load balancer in front of the ready Kubernetes API servers. It suits no other backends. */
export const haproxy = withDefaults(haproxyVars, role);

async function noteWrongBackends({ note, read }: Context, livenessPort: number): Promise<void> {
  if (!(await read(wrongBackendsProbe(livenessPort)))) return;
  note(
    'the backends accept connections, but none serves /readyz over TLS; this role balances only Kubernetes API servers (see node_modules/konverge/docs/extending/built-in-roles.md)',
    { id: 'haproxy-backends' },
  );
}

export {
  /** @deprecated Internal. */ returnToService as backInService,
  /** @deprecated Internal. */ takeOutOfService as outOfService,
} from '../../kube/control-plane/out-of-service.ts';
export { haproxySettings, haproxyVars } from './vars.ts';
