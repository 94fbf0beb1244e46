import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { commandFailed } from '../core/errors.ts';
import type { FetchedArtifacts } from '../resources/needs.ts';
import { sh } from '../script/sh.ts';
import { type Gathering, type Here, packagesIn } from './context.ts';
import { shell } from './local-shell.ts';

/** What is in the store already, for whoever must ask it what else is needed. */
export function gatheredIn({ store, needs }: Gathering, here: Here): FetchedArtifacts {
  const programs = new Map<string, Promise<string>>();
  const unpacked = async (name: string): Promise<string> => {
    const wanted = packagesIn({ needs }).find((each) => each.name === name) ?? { name, version: undefined };
    const file = await here.find(wanted);
    if (file === undefined) throw commandFailed(`${name} is in no package repository for this machine`);
    await store.fetch(file);
    const program = join(store.unfinished, name);
    const files = here.unpack(join(store.folder, file.path));
    const script = sh`${files} | tar -xO ${`./usr/bin/${name}`} >${program} && chmod 755 ${program}`;
    await said(name, shell(script));
    return program;
  };
  return {
    text: async (sha256) => {
      const [path] = [...store.lock()].find(([, sum]) => sum === sha256) ?? [];
      if (path === undefined) throw new Error(`nothing in the bundle has the sha256 ${sha256}`);
      return readFileSync(join(store.folder, path), 'utf8');
    },
    output: async (name, args, stdin) => {
      const program = programs.get(name) ?? unpacked(name);
      programs.set(name, program);
      return said(`${name} ${args.join(' ')}`, shell(sh`printf %s ${stdin} | ${await program} ${args}`));
    },
  };
}

async function said(ran: string, running: ReturnType<typeof shell>): Promise<string> {
  const { code, stdout, stderr } = await running;
  if (code === 0) return stdout;
  throw commandFailed('what a bundle needs cannot be found out', { ran, said: stderr });
}
