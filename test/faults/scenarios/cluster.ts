import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { expect } from 'vitest';
import { type Status, statusSchema } from '../../../cluster/core/status.ts';
import { kubectlIn } from '../../e2e/cluster.ts';
import { konvergeArgs, project } from '../../e2e/project.ts';
import { expectSuccess, runNode, type SiteRun } from '../../e2e/site.ts';
import type { Shape } from '../../lab/shape.ts';
import { killAt } from '../kill-playbook.ts';
import type { Applications } from './applications.ts';
import { atChange, drawMoment } from './moments.ts';

/** What the cluster of a scenario must be like after a step. */
export interface ClusterState {
  readonly shape: Shape;
  readonly version: string;
  /** The Node that somebody else has cordoned, in a cluster that has the other conditions of conditions.ts too. */
  readonly cordoned?: string;
  readonly applications?: Applications;
}

/** How the scenario's operator starts a command. */
export interface CommandLine {
  readonly cwd: string;
  /** Returns Node's arguments. */
  args(command: string, state: ClusterState): readonly string[];
}

/** `npx konverge NAME`, in a project that has installed the package. */
export const inProject: CommandLine = { cwd: project, args: (command) => konvergeArgs(command) };

export interface Cluster extends ClusterState {
  /** Runs a command, whatever its result. */
  attempt(command: string, ...args: readonly string[]): SiteRun;
  /** Runs a command, and expects it to succeed. */
  run(command: string, ...args: readonly string[]): SiteRun;
  /** Kills a command at one of the changes that its `--check` lists, and runs it again. Returns that second run. */
  runWithKill(command: string, ...args: readonly string[]): Promise<SiteRun>;
  status(): Status;
  /** Runs kubectl on the first control-plane node, with arguments that contain no space. */
  kubectl(args: string): string;
}

/** `seed` decides the moments of the kills. */
export function createCluster(commandLine: CommandLine, state: ClusterState, seed: string): Cluster {
  const argsOf = (command: string, args: readonly string[]) => [...commandLine.args(command, state), '--json', ...args];
  const attempt = (command: string, ...args: readonly string[]) => runNode(argsOf(command, args), commandLine.cwd);
  const run = (command: string, ...args: readonly string[]) => expectSuccess(command, attempt(command, ...args));
  return {
    ...state,
    attempt,
    run,
    async runWithKill(command, ...args) {
      const digest = createHash('sha256').update(`${seed} ${command}`).digest();
      const moment = drawMoment(run(command, '--check', ...args).resources, digest);
      process.stdout.write(`${command} is killed at ${moment.title}\n`);
      const killed = await killAt(atChange(moment), argsOf(command, args), commandLine.cwd);
      expect(killed).toEqual({ killedAt: moment.title, failures: [] });
      return run(command, ...args);
    },
    status() {
      const { stdout } = spawnSync(process.execPath, argsOf('status', []), { cwd: commandLine.cwd, encoding: 'utf8' });
      return statusSchema.parse(JSON.parse(stdout));
    },
    kubectl: (args) => kubectlIn(state.shape, args.split(' ')),
  };
}
