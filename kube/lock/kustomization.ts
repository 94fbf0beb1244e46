import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { badInput, commandFailed } from '../../lib/core/errors.ts';
import { gitLoginEnv } from '../../lib/core/git-login.ts';
import { publicUrl } from '../../lib/core/pins.ts';
import { isSecret, reveal } from '../../lib/core/secret.ts';
import { withoutCredentials } from '../../lib/core/url-credentials.ts';
import { runLocal } from '../../lib/local/local-shell.ts';
import { type Script, sh } from '../../lib/script/sh.ts';
import type { Network } from './network.ts';

/** Renders a remote kustomization, and returns the path of the output. @throws CommandFailed, or BadInput without kubectl */
export async function renderKustomization(network: Network, url: string): Promise<string> {
  const file = join(network.workDir, randomUUID());
  const { code, stderr } = await runLocal(sh`${network.exports}
${exportGitLogin(url)}
if command -v kubectl >/dev/null; then set -- kubectl kustomize
elif command -v kustomize >/dev/null; then set -- kustomize build
else exit 127; fi
command -v git >/dev/null || exit 127
cd ${network.workDir} && "$@" -- ${withoutCredentials(url)} >${file}`);
  if (code === 0) return file;
  if (code !== 127) throw commandFailed(`${publicUrl(url)}: ${stderr}`);
  throw badInput(`${publicUrl(url)} is a kustomization, which needs git and kubectl on this machine`, {
    fix: "install git, and the kubectl of your cluster's Kubernetes version",
  });
}

const exportGitLogin = (url: string): Script =>
  sh`export ${Object.entries(gitLoginEnv(url)).map(([name, value]) => `${name}=${isSecret<string>(value) ? reveal(value) : value}`)}`;
