// Writes data as people do: `pick` decides each detail of the form.

import { isMap, type Tree } from './key-trees.ts';

export type Pick = <T>(...options: [T, ...T[]]) => T;

/** Valid in all three formats. */
const quote = (value: unknown): string =>
  JSON.stringify(value)
    .replaceAll(/[\u007f-\u009f\u2028\u2029\ufeff]/g, (c) => `\\u${c.charCodeAt(0).toString(16).padStart(4, '0')}`)
    .replace(/^(-?\d)e/, '$1.0e');

function brackets(open: string, items: string[], close: string, separator: string, last: string): string {
  return `${open}${separator}${items.join(`,${separator}`)}${items.length > 0 ? last : ''}${close}`;
}

export function writeJson(value: unknown, pick: Pick): string {
  const [separator, last] = pick(['', ''], [' ', ' '], ['\n\t', '\n'], ['\n', ''], [' // c\n  ', ' /* , */\n']);
  const write = (child: unknown) => writeJson(child, pick);
  if (Array.isArray(value)) return brackets('[', value.map(write), ']', separator, last);
  if (!isMap(value)) return quote(value);
  const entries = Object.entries(value).map(([key, child]) => `${quote(key)}${pick(':', ' : ')}${write(child)}`);
  return brackets('{', entries, '}', separator, last);
}

const yamlKey = (key: string, pick: Pick): string =>
  /^\w[\w. -]*$/.test(key) ? pick(key, key, `'${key}'`) : quote(key);

/** Its further lines may have too little indentation, which PyYAML accepts. */
function yamlFlow(value: unknown, indent: string, pick: Pick): string {
  const [separator, last] = pick(['', ''], [' ', ' '], [`\n${indent}  `, `,\n${indent}`], [` # c\n${indent}`, '']);
  const write = (child: unknown) => yamlFlow(child, indent, pick);
  if (Array.isArray(value)) return brackets('[', value.map(write), ']', separator, last);
  if (!isMap(value)) return quote(value);
  const entries = Object.entries(value).map(([key, child]) => `${yamlKey(key, pick)}: ${write(child)}`);
  return brackets('{', entries, '}', separator, last);
}

export function writeYaml(data: Tree, pick: Pick): string {
  let anchors = 0;
  const comment = () => pick('', '', ' # c');
  const trailer = (indent: string) => pick('', '', '', '\n', '# c\n', `${indent}# c\n`);
  // Only the map `base` is shared, and no edit names it.
  const shared = ['*base\n', '{<<: *base}\n'] as const;

  function entries(map: Tree, indent: string): string {
    const lines = Object.entries(map).map(([key, child]) => {
      const name = yamlKey(key, pick);
      const head = pick(name, name, name, name, `!!str ${name}`, `? ${name}\n${indent}`);
      return `${indent}${head}:${value(child, indent, true)}${trailer(indent)}`;
    });
    return lines.join('');
  }

  function value(child: unknown, indent: string, hasKey: boolean): string {
    const inner = indent + pick('  ', '    ');
    if (isMap(child) && pick(false, false, false, false, true))
      return ` ${pick(shared[0], shared[0], hasKey ? shared[0] : shared[1])}`;
    const anchor = pick('', '', '', ` &a${anchors++}`);
    const isBlock = typeof child === 'object' && Object.keys(child ?? {}).length > 0 && pick(true, true, false);
    if (isBlock && isMap(child)) return `${anchor}${comment()}\n${entries(child, inner)}`;
    if (isBlock && Array.isArray(child)) {
      const dash = hasKey ? pick(indent, inner) : inner;
      return `${anchor}${comment()}\n${child.map((item) => `${dash}-${value(item, dash, false)}`).join('')}`;
    }
    if (typeof child !== 'string') return `${anchor} ${yamlFlow(child, indent, pick)}${comment()}\n`;
    const block = `${pick('|', '|-', '|+', '>')}${comment()}\n${inner}one\n\n${inner}# two`;
    return `${anchor} ${pick(quote(child), "'x'", 'plain', `two\n${inner}lines`, `"two\n${indent}lines"`, block, '')}\n`;
  }

  const text = `${pick('', '---\n', '# c\n')}base: &base\n  a: 1\n  m:\n    b: x\n${pick('', 'user:\n  <<: *base\n')}${entries(data, '')}`;
  return pick(text, text, `${text}...\n`, text.trimEnd());
}

export function writeToml(data: Tree, pick: Pick): string {
  const name = (path: string[]) =>
    path.map((key) => (/^[\w-]+$/.test(key) ? pick(key, `'${key}'`) : quote(key))).join('.');
  const end = () => pick('\n', '\n', ' # c\n', '\n\n', '\n# c\n');

  function inline(value: unknown): string {
    const [separator, last] = pick(['', ''], [' # c\n  ', ',\n']);
    if (Array.isArray(value)) return brackets('[', value.map(inline), ']', separator, last);
    if (typeof value === 'string') return pick(quote(value), "'x'", '"""\n[x]\n"""', "'''x'''");
    if (!isMap(value)) return quote(value);
    return brackets(
      '{',
      Object.entries(value).flatMap(([key, child]) => assign([key], child)),
      '}',
      pick('', ' '),
      '',
    );
  }

  const assign = (path: string[], value: unknown): string[] =>
    isMap(value) && Object.keys(value).length > 0 && pick(true, false)
      ? Object.entries(value).flatMap(([key, child]) => assign([...path, key], child))
      : [`${name(path)} = ${inline(value)}`];

  function table(path: string[], map: Tree, header: string): string {
    const rows: string[] = [];
    const tables: string[] = [];
    const indent = pick('', '  ');
    for (const [key, child] of Object.entries(map)) {
      const below = [...path, key];
      if (isMap(child) && pick(true, true, false)) tables.push(table(below, child, `[${name(below)}]${end()}`));
      else if (Array.isArray(child) && child.length > 0 && child.every(isMap) && pick(true, true, false))
        tables.push(...child.map((item) => table(below, item, `[[${name(below)}]]${end()}`)));
      else rows.push(...assign([key], child).map((row) => indent + row + end()));
    }
    const own = header + rows.join('');
    if (!/^\[[^[]/.test(header) || tables.length === 0) return own + tables.join('');
    return pick(own + tables.join(''), tables.join('') + (rows.length === 0 ? '' : own));
  }

  const text = table([], data, '');
  return pick(text, text.trimEnd());
}
