import { existsSync } from 'node:fs';
import { isIP } from 'node:net';
import { basename, dirname, join, resolve } from 'node:path';
import { type AnsibleConfig, openConfig } from '../ansible/config.ts';
import type { LookUp } from '../ansible/jinja/data.ts';
import { invalid, JinjaError, locate, reportErrors, unsupported } from '../ansible/jinja/errors.ts';
import { Evaluation, restoreNewlines } from '../ansible/jinja/evaluation.ts';
import { factVar } from '../ansible/jinja/facts.ts';
import { readHeader, type Source, type Syntax } from '../ansible/jinja/lexer.ts';
import { withinLimits } from '../ansible/jinja/limits.ts';
import type { Body } from '../ansible/jinja/scope.ts';
import { compile } from '../ansible/jinja/statements.ts';
import { getOrAdd } from '../core/objects.ts';
import { lineAt } from '../core/text.ts';
import { readTemplate, TemplateRenderer, type TemplateRequest } from './template.ts';

/** Makes `template` and `secretTemplate` render Jinja with these vars: `template('motd.j2', jinja(vars))`. */
export function jinja(vars: object): object {
  const given = new Map<string, unknown>(Object.entries(vars));
  return new TemplateRenderer((request) =>
    reportErrors(() => withinLimits(() => render(request, (name) => given.get(name)))),
  );
}

const sources = new Map<string, Source>();
const compiled = new Map<string, Body>();

const readSource = (path: string): Source =>
  getOrAdd(sources, path, () => {
    const text = readTemplate(path).replaceAll('\r', '\n');
    return { text, placeAt: (offset) => `${path}:${lineAt(text, offset)}`, isVar: false };
  });

const compileFile = (path: string, syntax: Syntax, start: number): Body =>
  getOrAdd(compiled, JSON.stringify([path, syntax, start]), () => compile(readSource(path), syntax, start));

function render(request: TemplateRequest, given: LookUp): string {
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
  const lookUp: LookUp = (name) => (given(name) === undefined ? builtInVar(name, role, request, given) : given(name));
  const evaluation = new Evaluation(lookUp, () => {
    if (!request.allowsSecrets) throw new JinjaError('secret', 'a plain template cannot read a secret');
  });
  return restoreNewlines(evaluation.run(compileFile(path, syntax, start), load).join(''), text);
}

const configs = new Map<string, AnsibleConfig>();

function managedText(): string {
  const config = getOrAdd(configs, process.cwd(), () => openConfig(process.cwd(), process.env));
  const text = config('managed')?.text ?? 'Ansible managed';
  return /[{}%]/.test(text) ? unsupported('a placeholder in the ansible_managed of ansible.cfg') : text;
}

function builtInVar(name: string, role: string, { target }: TemplateRequest, given: LookUp): unknown {
  if (name === 'ansible_managed') return managedText();
  if (name === 'role_name') return basename(role);
  if (name === 'ansible_role_name')
    return /\/ansible_collections\/(\w+)\/(\w+)\/roles\/(\w+)$/.exec(role)?.slice(1).join('.') ?? basename(role);
  if (target === undefined) return undefined;
  if (name === 'inventory_hostname') return target.host.name;
  if (name === 'inventory_hostname_short') return isIP(target.host.name) ? undefined : target.host.name.split('.')[0];
  return factVar(name, target.facts, given);
}
