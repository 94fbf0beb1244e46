// Lets the `ansibleTask` calls of a run share a few processes, because Ansible's start-up costs more than most modules.

import { availableParallelism } from 'node:os';
import pLimit from 'p-limit';
import { runState } from '../../core/run.ts';
import type { TaskEvent } from './events.ts';
import type { Job } from './targets.ts';
import { type ModuleCall, TaskProcess } from './task-process.ts';

/** Each needs about 100 MB. */
const maxProcesses = Math.max(5, availableParallelism());

/** A module that takes longer is waiting for its host, and must not hold up the other hosts. */
const slowCallMs = 10_000;

/** More processes than cores repay their start-up only for slow modules or many hosts. */
const getLimit = runState(() => pLimit(availableParallelism()));
/** The processes without a call, each with the settings that it was started with. */
const getIdle = runState(() => new Map<TaskProcess, string>());

/** @param roleDir - a role whose library/ has the module */
export function runInPool(job: Job, roleDir: string | undefined, call: ModuleCall): Promise<TaskEvent | undefined> {
  const [limit, idle] = [getLimit(), getIdle()];
  const settings = JSON.stringify([job.run.check, roleDir]);
  const start = (): TaskProcess => {
    const [oldest] = idle.keys();
    if (oldest !== undefined && idle.size + limit.activeCount > maxProcesses) {
      idle.delete(oldest);
      void oldest.stop();
    }
    const started = new TaskProcess(job, roleDir);
    job.invocation.pool.onClose(() => started.stop());
    return started;
  };
  const raiseLimit = (): void => {
    limit.concurrency = Math.min(limit.concurrency + 1, maxProcesses);
  };
  if (limit.pendingCount > 2 * limit.concurrency) raiseLimit();
  return limit(async () => {
    job.run.throwIfInterrupted();
    for (const ansible of idle.keys()) if (ansible.hasEnded) idle.delete(ansible);
    const ansible = [...idle.keys()].find((candidate) => idle.get(candidate) === settings) ?? start();
    idle.delete(ansible);
    const timer = setTimeout(raiseLimit, slowCallMs);
    const event = await ansible.run(call).finally(() => clearTimeout(timer));
    idle.set(ansible, settings);
    return event;
  });
}
