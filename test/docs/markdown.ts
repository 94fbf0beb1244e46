import { readdirSync, readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { root, runOutputDirs } from '../architecture/imports.ts';

const skippedDirectories = new Set(['node_modules', '.git', 'coverage', 'dist', '.lab', 'fixtures', ...runOutputDirs]);

/** Lists all Markdown pages in the folder and its subfolders, relative to the repository root. */
export function pages(folder = root): readonly string[] {
  return readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
    const path = join(folder, entry.name);
    if (entry.isDirectory()) return skippedDirectories.has(entry.name) ? [] : pages(path);
    return entry.name.endsWith('.md') ? [relative(root, path)] : [];
  });
}

export const textOf = (path: string): string => readFileSync(join(root, path), 'utf8');

const fence = /^```.*\n[\s\S]*?^```$/gm;

/** Returns the targets of links and images outside code. */
export function linksIn(text: string): readonly string[] {
  const prose = text.replaceAll(fence, '').replaceAll(/`[^`\n]*`/g, '');
  return [...prose.matchAll(/\]\(([^()\s]+)\)/g)].map(([, target = '']) => target);
}

/** Returns the anchors that GitHub generates for a page's headings. */
export function anchorsIn(text: string): ReadonlySet<string> {
  const headings = [...text.replaceAll(fence, '').matchAll(/^#+ +(.*?) *$/gm)];
  return new Set(
    headings.map(([, heading = '']) =>
      heading
        .toLowerCase()
        .replaceAll(/[^\p{L}\p{N}\s_-]/gu, '')
        .replaceAll(/\s/g, '-'),
    ),
  );
}

/**
 * Returns the konverge flags in a page: those in a code span that starts with a flag, and those after a playbook name.
 * Ignores the Ansible column of a comparison table.
 */
export function flagsIn(text: string): readonly string[] {
  const relevant = /^\| Ansible/m.test(text) ? text.replaceAll(/^\|[^|]*\|/gm, '|') : text;
  const spans = [...relevant.replaceAll(fence, '').matchAll(/`([^`\n]+)`/g)].map(([, code = '']) => code);
  const lines = [...relevant.matchAll(fence)].flatMap(([block]) => block.split('\n'));
  const commands = [...spans, ...lines].flatMap((code) => {
    const after = /(?:playbooks\/[\w-]+\.ts|npx konverge [a-z][\w-]*)(.*)/.exec(code)?.[1];
    return after ?? (spans.includes(code) && code.startsWith('--') ? code : []);
  });
  // Flags after a pipe belong to another program.
  const beforePipe = commands.map((command) => command.replace(/[|#].*/, ''));
  return [...new Set(beforePipe.flatMap((command) => command.match(/(?<=^|\s)--[a-z][a-z-]*/g) ?? []))];
}

/** Returns the npm, npx and node commands in a page's code blocks, with continued lines joined. */
export function commandsIn(text: string): readonly string[] {
  const blocks = [...text.matchAll(fence)].map(([block]) =>
    block.replaceAll(/\\\n\s*/g, ' ').replaceAll(/\|\n\s*/g, '| '),
  );
  return blocks
    .flatMap((block) => block.split('\n'))
    .map((line) => line.replace(/^\$ /, '').trim())
    .filter((line) => /^(npx|npm|node --import tsx) /.test(line));
}
