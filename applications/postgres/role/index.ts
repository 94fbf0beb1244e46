import { defineRole, service, withRollback } from '../../../lib/index.ts';
import { hasAcceptedFiles, hasLoadedFiles, noOverrides, validateFiles } from './checks.ts';
import { installCluster, readConfiguration } from './cluster.ts';
import { settingsFiles } from './files.ts';
import { noOverruledRules, serverInEffect } from './in-effect.ts';
import { accessBlocks, listEntries } from './rules.ts';
import { postgresVars } from './vars.ts';

/** Installs and runs the distribution's PostgreSQL server, with these settings and access rules. */
export const postgres = defineRole({
  name: 'postgres',
  dir: import.meta.dirname,
  families: ['debian'],
  vars: postgresVars,
  async run(context, { settings, access, cluster: chosen }) {
    const cluster = await installCluster(context, chosen);

    const current = cluster.exists ? await context.read(readConfiguration(cluster)) : undefined;
    const { reload, restart } = settingsFiles(cluster, settings, current?.reloadable ?? new Set());

    const rulesFile = String(settings['hba_file'] ?? current?.rulesFile ?? `${cluster.directory}/pg_hba.conf`);
    const entries = listEntries(access);
    const rules = accessBlocks(rulesFile, entries);

    const server = service(cluster.unit, {
      enabled: true,
      running: true,
      reloadOn: [reload, ...rules],
      restartOn: [restart],
      validate: validateFiles(cluster, settings),
      verify: hasLoadedFiles(cluster, rulesFile),
    });

    const addresses = context.facts.interfaces.flatMap((each) => each.addresses);
    const declaration = { cluster, settings, rulesFile, entries, addresses };
    await context.ensure(
      Object.keys(settings).length > 0 && noOverrides(cluster, settings),
      noOverruledRules(declaration),
      withRollback(reload, restart, rules, server, hasAcceptedFiles(cluster, settings)),
      serverInEffect(declaration),
    );
  },
});
