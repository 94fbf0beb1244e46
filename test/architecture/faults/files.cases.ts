import { download, file, line, sh } from '../../../lib/index.ts';
import { serve } from '../../support/file-server.ts';
import { sandboxHost } from '../../support/sandbox-host.ts';
import { ensuring, type FaultCases } from './case.ts';

export const cases: FaultCases = {
  async 'acl-denies-group'() {
    const { run, shell } = await sandboxHost();
    await shell(sh`cd /etc; touch a; chgrp adm a; chmod 640 a; setfacl -m u:bin:r,g::- a`);
    await run(ensuring(() => [file('/etc/a', { content: '', group: 'adm', mode: 0o640 })]));
  },
  async conflict() {
    const { run } = await sandboxHost();
    await run(async ({ ensure }) => {
      await ensure(file('/etc/a', { content: 'a\n' }));
      await ensure(line('/etc/a', { line: 'b' }));
    });
  },
  async 'download-url-changed'() {
    const { run, shell } = await sandboxHost();
    const { url } = await serve({ '/1': { body: Buffer.from('1') }, '/2': { body: Buffer.from('2') } });
    const get = (path: string) => run(ensuring(() => [download('/etc/a', { urls: [url + path], sha256: false })]));
    await get('/1');
    await shell(sh`sed -i 2d /var/lib/konverge/sources/*`);
    await get('/2');
  },
  async 'ignored-file'() {
    const { run } = await sandboxHost();
    await run(ensuring(() => [file('/etc/cron.d/db.backup', { content: '' })]));
  },
};
