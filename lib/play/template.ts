import { existsSync } from 'node:fs';
import { join } from 'node:path';
import ejs from 'ejs';
import { badInput, errorMessage } from '../core/errors.ts';
import { readTextFile } from '../core/input-file.ts';
import { wholeRunState } from '../core/run.ts';
import { composedSecret, isSecret, reveal, type Secret } from '../core/secret.ts';
import { assertNoMask, withPlainDumpMasks } from '../core/secret-mask.ts';
import { decodeText, requireText } from '../core/text.ts';
import type { HostHandle } from './role.ts';
import { withTimeLimit } from './time-limit.ts';

type Target = Pick<HostHandle, 'host' | 'facts'>;

export interface TemplateRequest {
  readonly dir: string;
  readonly name: string;
  readonly target: Target | undefined;
  readonly allowsSecrets: boolean;
}

/** Template data that renders another language than EJS. Only a project that creates it loads that language. */
export class TemplateRenderer {
  readonly render: (request: TemplateRequest) => string;

  constructor(renderer: TemplateRenderer['render']) {
    this.render = renderer;
  }
}

const getCompiled = wholeRunState(() => new Map<string, ejs.TemplateFunction>());

/** Renders `templates/NAME` in `dir`. @throws BadInput on undefined, null, objects and secrets in `<%= %>` */
export function renderTemplate(dir: string, name: string, data: object, target?: Target): string {
  return render({ dir, name, target, allowsSecrets: false }, data);
}

/** Renders a template that may contain secrets, and returns the whole text as a secret. */
export function renderSecretTemplate(dir: string, name: string, data: object, target?: Target): Secret<string> {
  return composedSecret(render({ dir, name, target, allowsSecrets: true }, data));
}

function render(request: TemplateRequest, data: object): string {
  if (data instanceof TemplateRenderer) return data.render(request);
  const { dir, name } = request;
  const escape = request.allowsSecrets ? secretText : plainText;
  const path = join(dir, 'templates', name);
  // EJS binds the escape function at compile time, so the cache key includes it.
  const key = `${escape.name} ${path}`;
  const template = getCompiled().getOrInsertComputed(key, () => compile(path, name, escape));
  let text: string;
  try {
    text = template(data);
  } catch (error) {
    throw badInput(`template ${name}: ${describeRenderError(error)}`, {
      fix: `correct ${path} or the vars it uses`,
      cause: error,
    });
  }
  // Whether a dump of the vars may have masks depends on the mode of its file.
  assertNoMask(
    `template ${name}`,
    withPlainDumpMasks(text),
    'print the secret by itself, as <%= password %>, and render with secretTemplate',
  );
  return text;
}

const maxRenderSeconds = 10;
/** The time limit costs more than most renders, so a template that only loops over its data has none. */
const mayNotEnd = /\b(?:while|include)\s*\(|\bfor\s*\([^;%]{0,200};/;

function compile(path: string, name: string, escape: (value: unknown) => string): ejs.TemplateFunction {
  const text = readTemplate(path);
  if (name.endsWith('.j2') && /\{[{%]/.test(text) && !text.includes('<%'))
    throw badInput(`template ${name} has Jinja tags, which would be copied as text`, {
      fix: "to render them, pass jinja(vars) from 'konverge/ansible' as its data; to keep them, rename the file",
    });
  try {
    const includer: ejs.IncluderCallback = (written, found) => ({ template: readTemplate(found ?? written) });
    const template = ejs.compile(text, { filename: path, escape, includer, async: false });
    return mayNotEnd.test(text) ? withTimeLimit(template, maxRenderSeconds) : template;
  } catch (error) {
    // The remaining lines only recommend a linter.
    const [reason = ''] = errorMessage(error).split('\n', 1);
    throw badInput(`template ${name} does not compile: ${reason.replace(` in ${path} while compiling ejs`, '')}`, {
      fix: `check the JavaScript in the <% … %> tags of ${path} for syntax errors and unclosed brackets`,
      cause: error,
    });
  }
}

/** Removes what Windows editors and Git for Windows add: after CR or a byte order mark, `#!/bin/sh` names no program. */
export function readTemplate(path: string): string {
  if (existsSync(path))
    return requireText(
      `template ${path}`,
      readTextFile(path, (bytes) => decodeText(bytes, 'any')),
    );
  // Ansible's roles may keep a template in files/, or in the role's directory.
  const [, role = '', name = ''] = /^(.*)\btemplates\/(.*)$/.exec(path) ?? [];
  const other = [`files/${name}`, name].find((candidate) => name !== '' && existsSync(join(role, candidate)));
  throw badInput(`template ${path} cannot be read`, {
    fix:
      other === undefined
        ? "put the file in the role's templates/ directory and set `dir` in defineRole"
        : `the role has ${other}: name it as '../${other}', or move it to templates/`,
  });
}

// By default EJS escapes for HTML and prints undefined as an empty string. Both are wrong for configuration files.
function plainText(value: unknown): string {
  if (isSecret(value)) throw new TypeError('a plain template cannot contain a secret: use secretTemplate');
  if (typeof value === 'string' || typeof value === 'number' || typeof value === 'boolean') return String(value);
  throw new TypeError(`<%= %> got ${value === null ? 'null' : Array.isArray(value) ? 'an array' : typeof value}`);
}

function secretText(value: unknown): string {
  return plainText(isSecret(value) ? reveal(value) : value);
}

function describeRenderError(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  // An EJS error has `path:line`, the surrounding source lines, an empty line and then the message.
  const line = /^(?:.*[/\\])?([^/\\\n]+:\d+)\n/.exec(error.message)?.[1];
  const message = error.message.split('\n\n').at(-1)?.trim() ?? error.message;
  return line === undefined ? message : `${line}: ${message}`;
}
