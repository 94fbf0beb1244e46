// Finds the containers that a run has started, and that are not working at its end.

import { z } from 'zod';
import { type Fault, fault } from '../../core/faults.ts';
import { type FinalCheck, settleSeconds } from '../final-checks.ts';
import { nonEmptyLines } from '../parse.ts';
import { type Container, hasEnded } from './containers.ts';
import { type Project, printHealth } from './scripts.ts';

/** The default interval of a health check. A container that a later step has repaired needs that long to show it. */
const recoverySeconds = 31;

/** Returns undefined if no container was started. */
export function healthCheck(
  project: Project,
  before: readonly Container[],
  after: readonly Container[],
  oneShot: readonly string[],
): FinalCheck | undefined {
  const wasRunning = ({ id }: Container): boolean => before.some((each) => each.id === id && each.status === 'running');
  const started = after.filter((each) => each.status === 'running' && !wasRunning(each));
  if (started.length === 0) return undefined;

  return {
    script: printHealth(
      project,
      started.map(({ id }) => id),
      recoverySeconds,
    ),
    notBefore: performance.now() + settleSeconds * 1000,
    maxWaitSeconds: recoverySeconds,
    judge: (output) => started.flatMap((container) => judgeContainer(project, container, oneShot, output.toString())),
  };
}

const health = z.object({ Status: z.string() }).nullish();

/** Podman 3 has `Healthcheck`. */
const stateSchema = z.object({ Status: z.string(), ExitCode: z.number(), Health: health, Healthcheck: health });

/** A container without a line has been removed by a later step. */
function judgeContainer(
  project: Project,
  { id, name, service }: Container,
  oneShot: readonly string[],
  output: string,
): readonly Fault[] {
  const looks = nonEmptyLines(output).flatMap((line) => {
    const [, found, restarts, json = ''] = /^(\S+) (\d+) (.*)$/.exec(line) ?? [];
    return found === id ? { restarts: Number(restarts), ...stateSchema.parse(JSON.parse(json)) } : [];
  });
  const [first, last] = [looks[0], looks.at(-1)];
  if (first === undefined || last === undefined) return [];

  const hasFinished = oneShot.includes(service) && last.ExitCode === 0;
  // The restart that follows a repair may fall between the two looks.
  const isLooping = last.Status === 'restarting' || last.restarts > first.restarts + 1;
  const problem = [
    isLooping && 'is in a restart loop',
    hasEnded(last.Status) && !hasFinished && `has ended with exit code ${last.ExitCode}`,
    last.Status === 'running' && (last.Health ?? last.Healthcheck)?.Status === 'unhealthy' && 'is unhealthy',
  ].find((text) => text !== false);
  if (problem === undefined) return [];

  return [
    fault('container-not-working', {
      message: `${name} of the project ${project.name} ${problem}`,
      fix: "read the container's log; list a service that is meant to end in oneShot",
    }),
  ];
}
