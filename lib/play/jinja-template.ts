import { existsSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { type AnsibleConfig, openConfig } from '../ansible/config.ts';
import type { LookUp } from '../ansible/jinja/data.ts';
import { invalid, JinjaError, locate, reportErrors } from '../ansible/jinja/errors.ts';
import { Evaluation, isFunctionName } from '../ansible/jinja/evaluation.ts';
import { factVar } from '../ansible/jinja/facts.ts';
import { readHeader, type Source, type Syntax } from '../ansible/jinja/lexer.ts';
import { withinLimits } from '../ansible/jinja/limits.ts';
import { concat, partText, restoreNewlines } from '../ansible/jinja/output.ts';
import { withRules } from '../ansible/jinja/rules.ts';
import type { Body } from '../ansible/jinja/scope.ts';
import { compile } from '../ansible/jinja/statements.ts';
import { readManagedText } from '../ansible/managed.ts';
import { shortHostname } from '../ansible/special-vars.ts';
import { isDefinedInInventory, isInventoryVar, readInventoryVar } from '../ansible/template-inventory.ts';
import { selectRules } from '../ansible/version.ts';
import { fault, reportFault } from '../core/faults.ts';
import { wholeRunState } from '../core/run.ts';
import { lineAt } from '../core/text.ts';
import { findInventoryOf, type HostInventory } from '../inventory/host-inventory.ts';
import type { Facts } from '../resources/facts/facts.ts';
import { requestFqdn } from '../resources/facts/fqdn.ts';
import type { HostFacts } from './role.ts';
import { readTemplate, TemplateRenderer, type TemplateRequest } from './template.ts';

export interface JinjaOptions {
  /** The facts that `hostvars` has of other hosts: the result of `factsOfAll`. */
  readonly facts?: readonly HostFacts[];
  /** The version of ansible-core whose rules apply. Default: the option of `fromAnsible`, or else 2.17. */
  readonly ansibleVersion?: string;
}

requestFqdn();

/** For `list.map(jinja)`, which passes an index. */
export function jinja(vars: object, index: number): object;
/** Makes `template` and `secretTemplate` render Jinja with these vars: `template('motd.j2', jinja(vars))`. */
export function jinja(vars: object, options?: JinjaOptions): object;
export function jinja(vars: object, options: JinjaOptions | number = {}): object {
  const { facts, ansibleVersion } = typeof options === 'number' ? {} : options;
  const given = new Map<string, unknown>(Object.entries(vars));
  return new TemplateRenderer((request) => {
    const inventory = request.target && findInventoryOf(request.target.host);
    const rules = selectRules(ansibleVersion ?? inventory?.source?.ansibleVersion);
    const rendering: Rendering = {
      ...request,
      given: (name) => given.get(name),
      passed: new Set(given.keys()),
      inventory,
      facts,
    };
    return reportErrors(() => withRules(rules, () => withinLimits(() => render(rendering))));
  });
}

interface Rendering extends TemplateRequest {
  readonly given: LookUp;
  /** The names of the given vars, including those that are undefined. */
  readonly passed: ReadonlySet<string>;
  readonly inventory: HostInventory | undefined;
  readonly facts: JinjaOptions['facts'];
}

const getSources = wholeRunState(() => new Map<string, Source>());
const getCompiled = wholeRunState(() => new Map<string, Body>());

const readSource = (path: string): Source =>
  getSources().getOrInsertComputed(path, () => {
    const text = readTemplate(path).replaceAll('\r', '\n');
    return { text, placeAt: (offset) => `${path}:${lineAt(text, offset)}`, kind: 'file' };
  });

const compileFile = (path: string, syntax: Syntax, start: number): Body =>
  getCompiled().getOrInsertComputed(JSON.stringify([path, syntax, start]), () =>
    compile(readSource(path), syntax, start),
  );

function render(request: Rendering): string {
  const { given } = request;
  const path = resolve(request.dir, 'templates', request.name);
  const { text, placeAt } = readSource(path);
  const { syntax, start } = locate(
    () => placeAt(0),
    () => readHeader(text),
  );
  // Includes are searched as in Ansible: in the role that contains the template, and then beside the template.
  const role = /^(.*)\/templates\//.exec(path)?.[1] ?? resolve(request.dir);
  const folders = [role, dirname(path)].flatMap((folder) => [join(folder, 'templates'), folder]);
  const load = (name: string): Body | undefined => {
    if (name.split('/').includes('..')) invalid('the name of an included template must not contain ..');
    const found = folders.map((folder) => join(folder, name)).find((file) => existsSync(file));
    return found === undefined ? undefined : compileFile(found, syntax, 0);
  };
  const lookUp: LookUp = (name) => {
    const value = given(name) === undefined ? builtInVar(name, role, request) : given(name);
    if (value === undefined) reportIfNotPassed(name, request);
    return value;
  };
  const evaluation = new Evaluation(lookUp, () => requireSecretTemplate(request));
  const parts = evaluation.run(compileFile(path, syntax, start), load);
  return locate(
    () => placeAt(0),
    () => partText(restoreNewlines(concat(parts), text)),
  );
}

/** Ansible would use the inventory's value, whereas here a `default` or `is defined` would hide that it is missing. */
function reportIfNotPassed(name: string, { name: template, passed, target, inventory }: Rendering): void {
  if (passed.has(name) || isFunctionName(name) || target === undefined || inventory === undefined) return;
  if (!isDefinedInInventory(name, target.host.name, inventory)) return;
  reportFault(
    fault('template-var-not-passed', {
      message: `the template ${template} reads ${name}, which the inventory sets, but jinja() did not get`,
      fix: `pass it, or pass ${name}: undefined if the inventory's var is not meant`,
    }),
  );
}

function requireSecretTemplate({ allowsSecrets }: Rendering): void {
  if (!allowsSecrets) throw new JinjaError('secret', 'a plain template cannot read a secret');
}

const getConfigs = wholeRunState(() => new Map<string, AnsibleConfig>());

function builtInVar(name: string, role: string, rendering: Rendering): unknown {
  const { target, inventory, given } = rendering;
  if (name === 'ansible_managed') {
    const folder = inventory?.source?.repository?.folder ?? process.cwd();
    return readManagedText(getConfigs().getOrInsertComputed(folder, () => openConfig(folder, process.env)));
  }
  if (name === 'role_name') return basename(role);
  if (name === 'ansible_role_name')
    return /\/ansible_collections\/(\w+)\/(\w+)\/roles\/(\w+)$/.exec(role)?.slice(1).join('.') ?? basename(role);
  if (target === undefined) return undefined;
  if (name === 'inventory_hostname') return target.host.name;
  if (name === 'inventory_hostname_short') return shortHostname(target.host.name);
  if (!isInventoryVar(name) || inventory === undefined) return factVar(name, target.facts, given);
  return readInventoryVar(name, target.host.name, {
    inventory,
    getFacts: (host) => (host === target.host.name ? target.facts : findFacts(host, rendering)),
    onSecret: () => requireSecretTemplate(rendering),
  });
}

function findFacts(host: string, { facts }: Rendering): Facts {
  const found = facts?.find(({ name }) => name === host);
  if (found === undefined) throw new JinjaError('otherFacts', `the template reads the facts of ${host}`);
  if (found.facts === undefined) throw new JinjaError('unreachable', `the facts of ${host} could not be gathered`);
  return found.facts;
}
