import { readFile } from 'node:fs/promises';
import { expect, test } from 'vitest';
import { installEtcdTools } from '../../../kube/etcd/etcdctl.ts';
import { lines, sh } from '../../../lib/index.ts';
import { runOn } from '../../support/resource-harness.ts';
import { createFileTree, rebaseScript, stubCommands } from '../../support/stub-commands.ts';

/** Installs stubs of the tools from a running pod, with a stub of ctr that cannot mount, and then calls `utl`. */
async function runUtl(version: string, tools: readonly string[]) {
  const stub = (name: string): string =>
    `#!/bin/sh\nif [ "$1" = version ]; then echo 'etcdctl version: ${version}'; else echo ${name}; fi\n`;
  const root = await createFileTree({
    'etc/kubernetes/manifests/etcd.yaml': `    image: r/etcd:${version}-0\n`,
    'var/lib/konverge/etcd-programs/etcdutl': 'left by an older image',
    ...Object.fromEntries(tools.map((name) => [`proc/7/root/usr/local/bin/${name}`, stub(name)])),
  });
  const install = rebaseScript(root, lines(installEtcdTools(false), sh`utl snapshot`)).text;
  const script = sh`chmod -R +x ${root}/proc && eval ${install.replaceAll('/proc/', `${root}/proc/`)}`;
  const result = await runOn('dash', script, { path: [await stubCommands({ ctr: 'exit 1', pgrep: 'echo 7' })] });
  expect(await readFile(`${root}/var/lib/konverge/etcd-programs/image`, 'utf8')).toContain(version);
  return [result.code, result.stdout.toString().trim()];
}

test.each([
  ['3.6.5', ['etcdctl', 'etcdutl'], [0, 'etcdutl']],
  ['3.5.21', ['etcdctl'], [0, 'etcdctl']],
  ['3.6.4', ['etcdctl'], [127, '']],
])(
  'if ctr cannot mount images, etcd %s with %j gives its tools from the running pod',
  async (version, tools, result) => {
    expect(await runUtl(version, tools)).toEqual(result);
  },
);
