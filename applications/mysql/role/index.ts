import {
  type AnyResource,
  absent,
  defineRole,
  fault,
  file,
  pkg,
  type RoleContext,
  refused,
  refuseFault,
  service,
  withRollback,
} from '../../../lib/index.ts';
import { type MysqlServerOptions, notInstalled } from '../server.ts';
import { globalVariables, loginFix, needsRestart, settingsInForce } from './in-effect.ts';
import {
  defaultSocket,
  type Installation,
  installationProbe,
  renderRestarts,
  restartsPath,
  settingsPath,
  unit,
  validateFiles,
} from './installation.ts';
import { type Observation, observationProbe } from './observation.ts';
import { listSettings, renderSettings, type Setting } from './settings.ts';
import { mariadbVars } from './vars.ts';

/** Installs and runs the distribution's MariaDB server, with these settings. */
export const mariadb = defineRole({
  name: 'mariadb',
  dir: import.meta.dirname,
  families: ['debian'],
  vars: mariadbVars,
  async run(context, vars) {
    const settings = listSettings(vars.settings);
    const hasSettings = settings.length > 0;
    const installation = await context.read(installationProbe);
    checkInstallation(installation, hasSettings);

    const at = (socket: string): MysqlServerOptions => ({
      socket,
      ...(vars.optionFile !== undefined && { optionFile: vars.optionFile }),
    });
    const seen = await observe(context, settings, at(installation.socket));
    const restarts = needsRestart(settings, seen);
    const count = installation.restarts + Number(restarts);
    const counter = managedFile(restartsPath, count > 0 && renderRestarts(count));
    // A server that is down loses nothing by a start that fails.
    const validation = seen.noAnswer === undefined && { validate: validateFiles(seen.plugins) };

    await context.ensure(pkg('mariadb-server'));
    await context.ensure(
      hasSettings && !restarts && globalVariables(settings, at(installation.socket)),
      withRollback(
        counter,
        managedFile(settingsPath, hasSettings && renderSettings(settings)),
        service(unit, { enabled: true, running: true, restartOn: [counter], ...validation }),
        hasSettings && settingsInForce(settings, at(nextSocket(settings, seen, installation))),
      ),
    );
  },
});

const managedFile = (path: string, content: string | false): AnyResource =>
  content === false ? absent(path) : file(path, { content, mode: 0o644, owner: 'root', group: 'root' });

function checkInstallation({ hasMysql, instances }: Installation, hasSettings: boolean): void {
  if (hasMysql) {
    throw refused('the host has a MySQL server, which the installation of MariaDB would remove', {
      fix: 'leave out the role mariadb; the resources of konverge/mysql work without it',
    });
  }
  if (instances.length === 0 || !hasSettings) return;

  const refusal = refuseFault(
    fault('mysql-several-servers', {
      message: `the settings would also apply to ${instances.join(', ')}, which reads the same option files`,
      fix: 'write them with ini, in a group that only one server reads',
    }),
  );
  if (refusal !== undefined) throw refusal;
}

/** A server that runs and denies the login would be restarted for nothing. */
async function observe(
  { read }: RoleContext,
  settings: readonly Setting[],
  server: MysqlServerOptions,
): Promise<Observation> {
  const seen = await read(observationProbe(settings, server));
  const said = seen.noAnswer?.said;
  if (said === undefined || said === notInstalled || said.startsWith('ERROR 2002') || settings.length === 0)
    return seen;
  throw refused(`the server gives no answer: ${said}`, { fix: loginFix });
}

/** Returns the socket that the server has once the settings are in force. */
function nextSocket(settings: readonly Setting[], { lines }: Observation, { socket }: Installation): string {
  const declared = settings.find(({ name }) => name === 'socket')?.value;
  return declared ?? (lines.some((line) => line.startsWith('socket ')) ? defaultSocket : socket);
}
