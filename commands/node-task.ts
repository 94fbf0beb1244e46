// What the commands share that convert nodes with the ordinary roles.

import { z } from 'zod';
import type { ClusterHost } from '../cluster/core/topology.ts';
import { listNodes } from '../cluster/core/topology.ts';
import { buildLocalHaproxyVars } from '../cluster/features/endpoint/index.ts';
import { withVars } from '../cluster/features/endpoint/plays.ts';
import { roleVars } from '../cluster/role-vars.ts';
import type { ClusterVars } from '../cluster/vars.ts';
import type { ClusterSettings } from '../kube/kubeadm/settings.ts';
import { clusterShape } from '../kube/kubeadm/settings.ts';
import type { Change, Cluster, Context, Play, Playbook, RoleContext, Step } from '../lib/index.ts';
import { tasks } from '../lib/index.ts';
import { planned, type Summary, withinSummary } from '../lib/internal.ts';
import type { localHaproxy } from '../roles/local-haproxy/index.ts';

export type Groups = 'controlPlane' | 'workers' | 'etcd';
export type ClusterPlaybook = Playbook<Groups, ClusterVars>;

/** The work on one host. */
export interface NodeTask {
  readonly context: RoleContext;
  readonly host: ClusterHost;
  readonly vars: ReturnType<typeof roleVars> & {
    readonly localHaproxy: (host: ClusterHost) => z.input<typeof localHaproxy.schema>;
  };
  readonly settings: ClusterSettings;
}

/** Returns a function that turns work on one host into a step with the role name `name`. */
export function nodeTasks(
  name: string,
  { group, folder, leaving }: Cluster<Groups, ClusterVars>,
): (run: (task: NodeTask) => Promise<void>) => Step<ClusterVars> {
  const vars = {
    ...roleVars(group, folder, leaving),
    localHaproxy: (host: ClusterHost) => buildLocalHaproxyVars(host, group('controlPlane'), listNodes(group).length),
  };
  const schema = z.object(clusterShape);
  return (run) =>
    tasks<ClusterVars>(name, (context, hostVars) => {
      const host = withVars(context.host, hostVars);
      return run({ context, host, vars, settings: schema.parse(vars.kubeadmJoin(host)) });
    });
}

type RunCondition = (context: Context, host: ClusterHost, role: string) => boolean | Promise<boolean>;

/** Like `when` for every step of a play, but decided during the run. */
export const playIf = (original: Play<ClusterVars>, condition: RunCondition): Play<ClusterVars> => ({
  ...original,
  steps: original.steps.map((step) => ({
    ...step,
    prepare(host, inventory) {
      const prepared = step.prepare(host, inventory);
      return {
        vars: prepared.vars,
        async run(context) {
          // Hosts with the same vars can share a prepared step, so `host` may be another one.
          if (await condition(context, withVars(context.host, host.vars), step.role)) await prepared.run(context);
        },
      };
    },
  })),
});

/** Returns a function that runs `apply`. Under `--check` it reports `changes` instead, for work that depends on earlier steps. */
export const previewAs =
  (kind: string) =>
  async (
    { context }: NodeTask,
    id: string,
    changes: readonly (Change | string | false)[],
    apply: () => Promise<unknown>,
  ): Promise<void> => {
    const listed = changes
      .filter((change) => change !== false)
      .map((change) => (typeof change === 'string' ? { path: change } : change));
    await (context.check ? context.ensure(planned(kind, id, listed)) : withinSummary({ kind, id }, apply));
  };

/** Lets a plan that lists `summary` for a host allow all changes of this play on it. */
export const summarizedAs =
  (summary: Summary) =>
  (original: Play<ClusterVars>): Play<ClusterVars> => ({
    ...original,
    steps: original.steps.map((step) => ({
      ...step,
      prepare(...args) {
        const prepared = step.prepare(...args);
        return { vars: prepared.vars, run: (context) => withinSummary(summary, () => prepared.run(context)) };
      },
    })),
  });

/** Under `--check`, lists `summary` for the changes that only a converted node can show. */
export async function listFollowingChanges(context: Context, { kind, id }: Summary, dependsOn: string): Promise<void> {
  if (context.check) await context.ensure(planned(kind, id, [{ path: 'apply what the vars then require', dependsOn }]));
}

/** The options of a play that stops the run if a host fails. */
export const fatal = { anyErrorsFatal: true } as const;

export const oneAtATime = { ...fatal, serial: 1 } as const;
