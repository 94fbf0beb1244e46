// The archives, packages, servers and stubs that the programs use.

import { execFileSync } from 'node:child_process';
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { startApiServer } from '../../support/api-server.ts';
import { fakeSystemd } from '../../support/fake-systemctl.ts';
import { serve } from '../../support/file-server.ts';
import { debRepository } from '../../support/package-fixtures.ts';
import { tempDir } from '../../support/resource-harness.ts';
import type { Sandbox } from '../../support/sandbox.ts';
import { createSigner, stopGpgAgent } from '../../support/signing.ts';

const createArchives = `
mkdir -p tool-1.0/bin tool-1.0/empty 'tool-1.0/read me'
printf '#!/bin/sh\\necho 1.0\\n' >tool-1.0/bin/tool
printf 'text\\r\\n' >'tool-1.0/read me/notes.txt'
chmod 4777 tool-1.0/bin/tool
ln -s bin/tool tool-1.0/run
tar -czf tool.tar.gz --owner 1234 --group 1234 tool-1.0
zip -qry tool.zip tool-1.0
rm -r tool-1.0
`;

const createChart = `
mkdir -p chart/templates
echo '{ apiVersion: v2, name: sample, version: 1.0.0 }' >chart/Chart.yaml
cat >chart/templates/settings.yaml <<END
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}
data:
  greeting: {{ .Values.greeting | quote }}
END
`;

const packages = [
  { name: 'sample', version: '1.0-1' },
  { name: 'sample', version: '2.0-1' },
];

/** Creates the folder that programs see as /srv/fixtures. Returns it and the URL of its archives. */
export async function createFixtures(): Promise<{ readonly folder: string; readonly url: string }> {
  const folder = await tempDir();
  execFileSync('sh', ['-ec', createArchives + createChart], { cwd: folder });
  const keyring = await tempDir();
  const [signer, deb] = await Promise.all([createSigner(keyring, 'sample'), debRepository(folder, packages)]);
  await signer.clearSign(join(deb, 'Release'), join(deb, 'InRelease'));
  await stopGpgAgent(keyring);
  writeFileSync(join(folder, 'key.asc'), signer.armored);
  const served = ['tool.tar.gz', 'tool.zip'].map((name) => [`/${name}`, { body: readFileSync(join(folder, name)) }]);
  const { url } = await serve(Object.fromEntries(served));
  return { folder, url };
}

/** Starts a real API server until the test finishes, writes its `admin.conf`, and returns a folder with helm and kubectl. */
export async function addApiServer(folder: string): Promise<string> {
  const server = await startApiServer();
  onTestFinished(() => server.stop());
  cpSync(server.kubeconfig, join(folder, 'admin.conf'));
  // The overlay on /root hides the lab's cache if that is a mount of its own, as in the test image.
  const programs = await tempDir();
  for (const source of server.environment().path ?? []) execFileSync('cp', ['-RL', `${source}/.`, programs]);
  return programs;
}

/** Installs stubs for the programs that need a booted host. They log to `$MEMORY/log`. */
export async function installStubs(box: Sandbox): Promise<void> {
  await fakeSystemd(box);
  // Skips only short pauses, such as those after the start of a unit. A time limit must not end at once.
  await box.stub('sleep', 'case $1 in 0.*) ;; *) exec /bin/sleep "$@" ;; esac');
  await box.stub('cron', ':');
}
