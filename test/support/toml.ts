import { execFileSync } from 'node:child_process';
import { requireTier } from './require-tier.ts';

/** Parses TOML with Python's tomllib (Python 3.11, as in Debian 12). @throws if the text is not valid TOML */
export function parseToml(text: string): unknown {
  requireTier('sandbox', 'Python');
  const program = 'import json, sys, tomllib; print(json.dumps(tomllib.load(sys.stdin.buffer)))';
  return JSON.parse(execFileSync('/usr/bin/python3', ['-c', program], { input: text, stdio: 'pipe' }).toString());
}
