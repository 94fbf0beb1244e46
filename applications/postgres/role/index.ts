import { defineRole, service, withRollback } from '../../../lib/index.ts';
import { hasAcceptedFiles, hasLoadedFiles, noOverrides, validateFiles } from './checks.ts';
import { installCluster, reloadableSettings } from './cluster.ts';
import { accessRules, settingsFiles } from './files.ts';
import { postgresVars } from './vars.ts';

/** Installs and runs the distribution's PostgreSQL server, with these settings and access rules. */
export const postgres = defineRole({
  name: 'postgres',
  dir: import.meta.dirname,
  families: ['debian'],
  vars: postgresVars,
  async run(context, { settings, access, cluster: chosen }) {
    const cluster = await installCluster(context, chosen);

    const reloadable = cluster.exists ? await context.read(reloadableSettings(cluster)) : new Set<string>();
    const { reload, restart } = settingsFiles(cluster, settings, reloadable);
    const rules = accessRules(cluster, access);

    const server = service(cluster.unit, {
      enabled: true,
      running: true,
      reloadOn: [reload, rules],
      restartOn: [restart],
      validate: validateFiles(cluster),
      verify: hasLoadedFiles(cluster),
    });

    await context.ensure(
      Object.keys(settings).length > 0 && noOverrides(cluster, settings),
      withRollback(reload, restart, rules, server, hasAcceptedFiles(cluster)),
    );
  },
});
