// Lets Ansible gather the facts that the vars of the inventory need. It uses konverge's connections, as a step does.

import { commandFailed, type Diagnostic, type KonvergeError } from '../../core/errors.ts';
import { groupBy } from '../../core/objects.ts';
import type { FactsJob } from '../../engine/invocation.ts';
import { createProbeCache } from '../../engine/prefetch/probe-cache.ts';
import type { PlayKeywords } from '../../inventory/types.ts';
import { summarize } from '../resolver/process.ts';
import type { Summary } from './events.ts';
import { findFailure } from './outcome.ts';
import { runAnsible } from './run.ts';
import { createPlayTarget, type Job, type Target } from './targets.ts';

type Entry = readonly [host: string, result: string | Diagnostic];

/** Returns the facts of each host in a form that only Ansible reads, or why it has none. */
export async function gatherFacts(job: FactsJob): Promise<ReadonlyMap<string, string | Diagnostic>> {
  const entries: Entry[] = [];
  // Ansible would start no further play once all hosts of one have failed.
  for (const group of groupBy(job.plays, ([, keywords]) => JSON.stringify(keywords)).values()) {
    const hosts = group.map(([host]) => host);
    entries.push(...(await runPlay(hosts, group[0][1], job)));
  }
  return new Map(entries);
}

/** As in Ansible, the fact cache serves the hosts outside `--limit`, and with `gathering = smart` all hosts. */
const needsGathering = `ansible_facts.module_setup is not defined or
  (konverge_is_selected | default(true) and lookup('ansible.builtin.config', 'DEFAULT_GATHERING') != 'smart')`;

function createTarget(hosts: readonly string[], keywords: PlayKeywords): Target {
  const { become, become_user, fact_path, gather_subset, gather_timeout } = keywords;
  const task = { 'ansible.legacy.gather_facts': { fact_path, gather_subset, gather_timeout }, when: needsGathering };
  const play = { become, become_user, gather_facts: false, any_errors_fatal: false, tags: ['always'], tasks: [task] };
  const target = createPlayTarget(() => play);
  return {
    ...target,
    writeInput: (workspace, job) => ({ ...target.writeInput(workspace, job), hooks: { reportsFacts: hosts } }),
  };
}

async function runPlay(
  hosts: readonly string[],
  keywords: PlayKeywords,
  { invocation, forks, isSelected }: FactsJob,
): Promise<readonly Entry[]> {
  const names = new Set(hosts);
  const job: Job = {
    run: { check: true, failedHosts: new Set(), probeCache: createProbeCache(), throwIfInterrupted: () => undefined },
    // Nothing has been changed yet, so an interrupt ends the process, and Ansible with it.
    signal: new AbortController().signal,
    invocation,
    role: 'facts',
    play: { title: 'facts' },
    tags: [],
    hosts,
    forks,
    members: invocation.inventory.hosts
      .filter(({ name }) => names.has(name))
      .map((host) => ({ host, vars: { konverge_is_selected: isSelected(host.name) } })),
  };
  let facts: Summary['facts'] = {};
  const outcome = await runAnsible(job, createTarget(hosts, keywords), {
    onEvent(event) {
      if (event.type === 'end') ({ facts } = event);
    },
    onNote: () => undefined,
  });
  return hosts.map((host) => {
    const result = findFailure(outcome, host) ?? facts[host] ?? commandFailed('Ansible has reported none');
    return [host, typeof result === 'string' ? result : toDiagnostic(result, host)];
  });
}

const toDiagnostic = ({ message, details: { said, fix } }: KonvergeError, host: string): Diagnostic => ({
  message: summarize([message, said].filter(Boolean).join(': ')),
  fix: fix ?? `run ansible ${host} -m setup, and correct what it reports`,
});
