// An ansible-playbook that runs one `ansibleTask` after another, on any host. README.md describes its playbook.

import { EventEmitter, once } from 'node:events';
import { rmSync } from 'node:fs';
import { basename, join } from 'node:path';
import { addPluginFolder } from '../config.ts';
import type { TaskEvent } from './events.ts';
import { getWorkingDirectory, markUnsafe, writeCommonInput } from './input.ts';
import { findFailure } from './outcome.ts';
import type { ProgramInput, Workspace } from './program.ts';
import { runAnsible } from './run.ts';
import { type Job, writePlaybook } from './targets.ts';

export interface ModuleCall {
  readonly host: string;
  readonly keywords: object;
  /** The task's vars, which may contain secrets. */
  readonly vars: object;
  readonly onNote: (text: string) => void;
}

/** Ansible loads all plays when it starts. After the last one, another process takes over. */
export const callsPerProcess = 50;

const taskFile = (index: number): string => `task-${index}.json`;

export class TaskProcess {
  /** Ansible also ends after a task has failed. */
  hasEnded = false;
  readonly #calls: ModuleCall[] = [];
  readonly #events = new EventEmitter();
  readonly #stop = new AbortController();
  readonly #outcome: ReturnType<typeof runAnsible>;
  #workspace: Workspace | undefined;
  #lastEvent: TaskEvent | undefined;

  /** @param roleDir - a role whose library/ Ansible must search */
  constructor(job: Job, roleDir: string | undefined) {
    const signal = AbortSignal.any([job.signal, this.#stop.signal]);
    const writeInput = (workspace: Workspace): ProgramInput => {
      this.#workspace = workspace;
      return writePlays(workspace, job, roleDir);
    };
    this.#outcome = runAnsible(
      { ...job, signal },
      { hasOwnPlays: false, writeInput },
      {
        onEvent: (event) => {
          // The playbook is in the project, where a later resource could copy it.
          if (event.type === 'start' && this.#workspace !== undefined)
            rmSync(this.#workspace.playbook, { force: true });
          if (event.type === 'task') this.#lastEvent = event;
          if (event.type === 'ready' && event.index === this.#calls.length) this.#events.emit('done');
        },
        onNote: (text) => this.#calls.at(-1)?.onNote(text),
        waitForHost: (index) => this.#waitForHost(index),
      },
    ).finally(() => {
      this.hasEnded = true;
    });
  }

  /** Returns the task's last event. Calls must not overlap. @throws the task's error */
  async run(call: ModuleCall): Promise<TaskEvent | undefined> {
    this.#calls.push(call);
    this.#events.emit('call');
    const outcome = await Promise.race([once(this.#events, 'done').then(() => undefined), this.#outcome]);
    const failure = outcome && findFailure(outcome, call.host);
    if (failure !== undefined) throw failure;
    return this.#lastEvent;
  }

  async stop(): Promise<void> {
    this.#stop.abort();
    await Promise.allSettled([this.#outcome]);
  }

  async #waitForHost(index: number): Promise<string> {
    const call = this.#calls[index];
    if (call === undefined) return once(this.#events, 'call').then(() => this.#waitForHost(index));
    // An error of Ansible quotes the first line of its task, so the vars come later.
    const task = JSON.stringify([{ ...call.keywords, vars: markUnsafe(call.vars) }], undefined, 1);
    this.#workspace?.write(taskFile(index), task);
    return call.host;
  }
}

function writePlays(workspace: Workspace, job: Job, roleDir: string | undefined): ProgramInput {
  const { playbook, folder } = workspace;
  const taskPrefix = `${basename(playbook)}.`;
  const plays = Array.from({ length: callsPerProcess }, (_, index) => ({
    name: 'ansibleTask',
    hosts: `{{ lookup('konverge_next_host', ${index}) }}`,
    gather_facts: false,
    tasks: [{ 'ansible.builtin.include_tasks': taskPrefix + taskFile(index) }],
  }));
  writePlaybook(playbook, ...plays);
  const { args, env } = writeCommonInput(workspace, job, new Map());
  const cwd = getWorkingDirectory(job.invocation.inventory);
  return {
    playbook,
    hooks: { reportsResults: true, taskPrefix },
    args,
    env: {
      ...env,
      ...addPluginFolder('lookup', join(folder, 'lookup'), cwd),
      ...(roleDir !== undefined && addPluginFolder('modules', join(roleDir, 'library'), cwd)),
      ...(roleDir !== undefined && addPluginFolder('module_utils', join(roleDir, 'module_utils'), cwd)),
      // By default this only warns, and the task would succeed without doing anything.
      ANSIBLE_HOST_PATTERN_MISMATCH: 'error',
    },
  };
}
