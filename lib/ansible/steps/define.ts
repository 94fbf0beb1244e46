import { basename } from 'node:path';
import { type ZodType, z } from 'zod';
import { badInput } from '../../core/errors.ts';
import { checkHostData } from '../../core/host-data.ts';
import { isPlainMap } from '../../core/objects.ts';
import { isSecret } from '../../core/secret.ts';
import type { BatchStep } from '../../engine/batch-step.ts';
import type { ProgramResource } from '../../engine/program-resource.ts';
import type { HostView } from '../../inventory/types.ts';
import { createStep } from '../../play/define-role.ts';
import type { RegisteredVars, Step, StepOptions } from '../../play/role.ts';
import type { AnyResource, Ensurable } from '../../resources/contract.ts';
import { stepResource } from './notification.ts';
import { findAnsiblePlaybook } from './program.ts';
import { createAction } from './run.ts';
import { type BuildPlay, createPlaybookTarget, createPlayTarget } from './targets.ts';
import { convergeTask } from './task.ts';

type Values = Readonly<Record<string, unknown>>;
/** Data for Ansible, which may contain secrets. Jinja in it is not evaluated. */
type HostValues<V> = Values | ((host: HostView<V>) => Values);

export interface AnsibleStepOptions<V> extends StepOptions<V> {
  /** The step's name and tag. Default: the name of the role or module. */
  readonly name?: string;
  /** The play keyword `become`. Default: true. */
  readonly become?: boolean;
  /** Returns the handlers to ensure after the step: `(step) => service('app', { restartOn: [step] })`. */
  readonly notify?: (step: AnyResource) => Ensurable;
}

export interface AnsibleRoleOptions<V> extends AnsibleStepOptions<V> {
  /** Like the vars of a play, they override those of the inventory. */
  readonly vars?: HostValues<V>;
  /** The play keyword `gather_facts`. Default: as in ansible.cfg. */
  readonly gatherFacts?: boolean;
  /** The tags inside the role that `--tags` and `--skip-tags` accept. */
  readonly taskTags?: readonly string[];
}

export interface AnsiblePlaybookOptions<V> extends StepOptions<V> {
  /** The step's name and tag. Default: the name of the file. */
  readonly name?: string;
  /** The roles whose tasks are left out, wherever the playbook uses them. Their vars, handlers and dependencies stay. */
  readonly without?: readonly string[];
}

/**
 * Creates a step that runs an existing playbook, limited to the hosts of the step. The path starts in the directory in
 * which Ansible runs: `play('Site', all, [ansiblePlaybook('site.yml', { without: ['motd'] }), motd()])`.
 * @throws BadInput
 */
export function ansiblePlaybook<V = RegisteredVars>(path: string, options: AnsiblePlaybookOptions<V> = {}): Step<V> {
  checkName('ansiblePlaybook', path, namePattern);
  const { name = basename(path), without = [] } = options;
  if (!Array.isArray(without) || !without.every((role) => typeof role === 'string' && namePattern.test(role)))
    throw badInput('ansiblePlaybook: `without` is not a list of role names', { fix: "write without: ['motd']" });
  const step: BatchStep = {
    vars: { path, without },
    action: createAction({ target: createPlaybookTarget(path, without), watched: undefined }),
    // The offline pass thereby reports a missing Ansible before the first connection.
    run: () => Promise.resolve(void findAnsiblePlaybook()),
  };
  return createStep({ role: name, dir: undefined, acceptsAnyTag: true, prepare: () => step }, options);
}

const modulePattern = /^\w[\w.-]*$/;
const namePattern = /^[^\p{Cc}{]+$/u;

/** Creates a step that runs an Ansible role, with one ansible-playbook for all hosts. @throws BadInput */
export function ansibleRole<V = RegisteredVars>(role: string, options: AnsibleRoleOptions<V> = {}): Step<V> {
  const { vars = {}, gatherFacts } = options;
  checkName('ansibleRole', role, namePattern);
  return defineStep(
    { name: basename(role), ...options },
    (host) => selectValues(vars, host),
    (tags) => ({ gather_facts: gatherFacts, roles: [{ role, tags }] }),
  );
}

/** Creates a step that runs an Ansible module, with one ansible-playbook for all hosts. @throws BadInput */
export function ansibleModule<V = RegisteredVars>(
  module: string,
  args: HostValues<V> = {},
  options: AnsibleStepOptions<V> = {},
): Step<V> {
  checkName('ansibleModule', module, modulePattern);
  return defineStep(
    { name: module, ...options },
    (host) => ({ konverge_args: withFreeForm(module, selectValues(args, host)) }),
    (tags) => ({ gather_facts: false, tasks: [{ action: module, args: '{{ konverge_args }}', tags }] }),
  );
}

export interface AnsibleTaskOptions {
  /** The resource's id. Default: the module, with its argument `name`, `path` or `dest`. */
  readonly name?: string;
  /** The task keyword `become`. Default: true. */
  readonly become?: boolean;
  /** The task keyword `become_user`. Default: root. */
  readonly becomeUser?: string;
  /** The task keyword `environment`. It cannot hold a secret, because Ansible puts it on a command line. */
  readonly environment?: Readonly<Record<string, string>>;
}

/**
 * Creates a resource that runs an Ansible module. Its outcome's `out` is the module's result, parsed by `result`, also
 * if nothing has changed. It is undefined in the passes of a role that do not run the module.
 * @example
 * ```ts
 * const result = z.object({ stat: z.object({ exists: z.boolean() }) });
 * const [marker] = await ensure(ansibleTask('ansible.builtin.stat', { path: '/etc/shop/ready' }, { result }));
 * if (marker.out?.stat.exists === true) await ensure(service('shop', { running: true }));
 * ```
 * @throws BadInput
 */
export function ansibleTask<Out>(
  module: string,
  args: Values,
  options: AnsibleTaskOptions & { readonly result: ZodType<Out> },
): ProgramResource<Out>;
/** Creates a resource that runs an Ansible module: `ensure(ansibleTask('debconf', { name, question, value }))`. @throws BadInput */
export function ansibleTask(module: string, args?: Values, options?: AnsibleTaskOptions): ProgramResource<Values>;
export function ansibleTask(
  module: string,
  args: Values = {},
  options: AnsibleTaskOptions & { readonly result?: ZodType } = {},
): ProgramResource<unknown> {
  checkName('ansibleTask', module, modulePattern);
  const vars = {
    konverge_args: withFreeForm(module, checkValues(args)),
    konverge_environment: checkEnvironment(options.environment ?? {}),
  };
  // The offline pass thereby reports a missing Ansible before the first connection.
  findAnsiblePlaybook();
  const subject = [args['name'], args['path'], args['dest']].find((value) => typeof value === 'string');
  const { name = [module, subject].filter(Boolean).join(' '), become = true, becomeUser } = options;
  const keywords = {
    action: module,
    args: '{{ konverge_args }}',
    environment: '{{ konverge_environment }}',
    become,
    become_user: becomeUser,
  };
  const base = stepResource(name);
  // Two tasks with one name keep their changes apart. No secret is part of the key.
  const plainArgs = Object.entries(args).filter(([, value]) =>
    [value].flat().every((item) => typeof item !== 'object'),
  );
  return {
    ...base,
    probe: { ...base.probe, key: JSON.stringify([module, plainArgs]) },
    convergeWithProgram(call) {
      const schema = options.result ?? z.looseObject({});
      return convergeTask({ resource: this, module, action: describeTask(args), keywords, vars, schema }, call);
    },
  };
}

/** These arguments name what a module acts on. The value of any other could be a password. */
const subjectArgument = /^(?:name|path|dest|state|db|login_db|user|owner|group|roles?|privs?|objs)$/;

/** Returns `run task with name=app, password`. */
function describeTask(args: Values): string {
  const parts = Object.entries(args)
    .filter(([, value]) => value !== undefined)
    .map(([name, value]) => (subjectArgument.test(name) && typeof value === 'string' ? `${name}=${value}` : name));
  return parts.length === 0 ? 'run task' : `run task with ${parts.join(', ')}`;
}

function checkEnvironment(environment: Values): Values {
  for (const [name, value] of Object.entries(checkValues(environment))) {
    // Ansible does not quote the name.
    if (!/^[A-Za-z_]\w*$/.test(name))
      throw badInput(`ansibleTask: ${JSON.stringify(name)} is not the name of an environment variable`, {
        fix: 'use letters, digits and underscores',
      });
    if (isSecret(value))
      throw badInput(`ansibleTask: environment.${name} is a secret, and Ansible would put it on a command line`, {
        fix: 'pass it as an argument of the module',
      });
  }
  return environment;
}

/** Ansible renames `cmd` of these modules while it parses a task, which is before it reads arguments from a var. */
function withFreeForm(module: string, args: Values): Values {
  const { cmd, ...others } = args;
  const isFreeForm = /^(?:ansible\.(?:builtin|legacy)\.)?(?:command|shell|script)$/.test(module);
  return isFreeForm && cmd !== undefined ? { ...others, _raw_params: cmd } : args;
}

function defineStep<V>(
  options: AnsibleRoleOptions<V> & { readonly name: string },
  selectVars: (host: HostView<V>) => Values,
  buildPlay: BuildPlay,
): Step<V> {
  const { name, become = true, notify, taskTags = [] } = options;
  const resource = stepResource(name);
  const action = createAction({
    target: createPlayTarget((tags) => ({ become, ...buildPlay(tags) })),
    watched: notify && resource,
  });
  const prepare = (host: HostView<V>): BatchStep => ({
    vars: selectVars(host),
    action,
    async run({ ensure }) {
      // The offline pass thereby reports a missing Ansible before the first connection.
      findAnsiblePlaybook();
      if (notify !== undefined) await ensure(notify(resource));
    },
  });
  return createStep({ role: name, dir: undefined, taskTags, prepare }, options);
}

function checkName(factory: string, name: string, pattern: RegExp): void {
  if (typeof name === 'string' && pattern.test(name)) return;
  throw badInput(`${factory}: ${JSON.stringify(name)} is not a valid name`, {
    fix: 'pass only the name as the first argument, without arguments or Jinja',
  });
}

const selectValues = <V>(given: HostValues<V>, host: HostView<V>): Values =>
  checkValues(typeof given === 'function' ? given(host) : given);

function checkValues(values: Values): Values {
  if (!isPlainMap(values))
    throw badInput('the values for Ansible are not an object', { fix: "write { name: 'value' }, not 'name=value'" });
  checkHostData('a value for Ansible', values);
  return values;
}
