import { execFile } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { root } from '../architecture/imports.ts';
import { checkoutWithDeclarations, installIn } from '../support/install-package.ts';

/** Reads a page by its path under docs/, such as `operations/secrets.md`. */
export const page = (name: string): string => readFileSync(join(root, 'docs', name), 'utf8');

/** Returns the example files of a page by path. A code block is a file if the line above it contains only its path. */
export function filesOf(text: string): ReadonlyMap<string, string> {
  const matches = text.matchAll(/^`([\w./-]+)`\n\n```\w+\n([\s\S]*?)^```$/gm);
  return new Map([...matches].map(([, path = '', content = '']) => [path, content]));
}

/** Returns the commands in a page's console blocks, each with its documented output. */
export function consoleOf(text: string): readonly { readonly command: string; readonly prints: string }[] {
  const matches = text.matchAll(/^```console\n\$ (.*)\n([\s\S]*?)^```$/gm);
  return [...matches].map(([, command = '', prints = '']) => ({ command, prints }));
}

/** Creates a temporary project with these files and konverge installed. The caller must remove it. */
export function repository(files: ReadonlyMap<string, string>): string {
  const folder = mkdtempSync(join(tmpdir(), 'konverge-docs-'));
  installIn(folder, checkoutWithDeclarations);
  for (const [path, content] of files) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), content);
  }
  return folder;
}

export interface Ended {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** Runs a program in the folder and waits for it to exit. */
export function runIn(folder: string, program: string, args: readonly string[]): Promise<Ended> {
  return new Promise((done) => {
    const child = execFile(program, [...args], { cwd: folder }, (_, stdout, stderr) => {
      done({ code: child.exitCode ?? 255, stdout, stderr });
    });
  });
}

/** Returns the compiler's errors for the project, or an empty string if there are none. */
export async function typeProblems(folder: string): Promise<string> {
  // Several checkers repeat each other's work, and the other tests keep the cores busy.
  const { code, stdout } = await runIn(folder, join(root, 'node_modules/.bin/tsc'), ['-p', '.', '--checkers', '1']);
  return code === 0 ? '' : stdout;
}

export interface Example {
  readonly code: string;
  /** The text block that follows the code directly, if there is one. */
  readonly prints: string | undefined;
}

/** Returns the TypeScript blocks of a page, each with its documented output. */
export function examplesOf(text: string): readonly Example[] {
  const matches = text.matchAll(/^```ts\n([\s\S]*?)^```$(?:\n\n```text\n([\s\S]*?)^```$)?/gm);
  return [...matches].map(([, code = '', prints]) => ({ code, prints }));
}
