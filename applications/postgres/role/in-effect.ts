// What the written files do not achieve by themselves.

import { type AnyResource, precondition, type Resource, refused } from '../../../lib/index.ts';
import { applyAdmission } from '../admission.ts';
import { psql } from '../psql.ts';
import { logFile } from './cluster.ts';
import { findOverruledRule } from './earlier-rules.ts';
import { describeEntry, describeRule, findFaults } from './faults.ts';
import {
  admissionOf,
  type Declaration,
  type Observation,
  type ObservedState,
  observationProbe,
} from './observation.ts';
import { listExceptions } from './rules.ts';

/** Lists what has changed outside of the role's own files, such as a renewed certificate. */
const listStale = ({ staleSettings, hasStaleRules, hasStaleCertificate, tlsError }: Observation): readonly string[] => [
  ...staleSettings,
  ...(hasStaleRules ? ['pg_hba.conf'] : []),
  ...(hasStaleCertificate && tlsError === undefined ? ['the certificate'] : []),
];

/** Reloads a server that is behind its files, admits the users of the rules, and reports what is still not in force. */
export function serverInEffect(declaration: Declaration): Resource<ObservedState> {
  const { cluster, settings } = declaration;
  const certificate = settings['ssl_cert_file'];

  return {
    kind: 'postgresServer',
    id: cluster.name,
    probe: {
      ...observationProbe(declaration),
      faults: (state) => ('error' in state ? [] : findFaults(declaration, state)),
      notes: (state) =>
        'error' in state || state.warnings.length === 0
          ? []
          : [`PostgreSQL warns at a login:\n${state.warnings.join('\n')}`],
      noteId: () => 'postgres-warning',
    },
    traits: {
      inputs: typeof certificate === 'string' ? [certificate] : [],
      notConverged: () => ({
        message: 'the server has not loaded its files',
        fix: `read ${logFile(cluster)}; if the user postgres has joined the group of the key, restart ${cluster.unit}`,
      }),
    },

    // A server that gives no answer has failed the checks before this resource, unless --check has skipped its start.
    refuse: (state) =>
      'error' in state && state.error !== ''
        ? refused(`a query has failed: ${state.error}`, { fix: `read ${logFile(cluster)}` })
        : undefined,

    diff: (state) =>
      'error' in state
        ? []
        : [...listStale(state).map((name) => `reload for ${name}`), ...state.admissions].map((path) => ({ path })),

    async apply(host, state) {
      if ('error' in state) return;

      const admit = `BEGIN;\n${applyAdmission(admissionOf(declaration))}\nCOMMIT;\n`;
      // The function only sends a signal.
      const reload = 'SELECT pg_reload_conf(), pg_sleep(0.5);\n';
      const stdin = (state.admissions.length > 0 ? admit : '') + (listStale(state).length > 0 ? reload : '');
      await host.run(psql({ PGCLUSTER: cluster.name }), { stdin, what: `postgresServer ${cluster.name}` });
    },
  };
}

/** A rule without `tls` that is an exception to one with it goes above the existing rules, and must not lift one of them. */
export function noOverruledRules(declaration: Declaration): AnyResource | undefined {
  const exceptions = listExceptions(declaration.entries);
  if (exceptions.length === 0) return undefined;

  return precondition('postgresSettings', `${declaration.cluster.name}: exceptions to tls`, {
    probe: observationProbe(declaration),
    refuse(state) {
      if ('error' in state) return undefined;

      for (const entry of exceptions) {
        const rule = findOverruledRule(entry, { ...state, addresses: declaration.addresses });
        if (rule === undefined) continue;
        return refused(
          `${describeEntry(entry)} is an exception to one with tls, and would overrule ${describeRule(rule)}`,
          {
            fix: 'give it tls: true, or narrow the rule with tls so that it leaves out this client',
          },
        );
      }
      return undefined;
    },
  });
}
