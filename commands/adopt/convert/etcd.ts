// Converts Kubespray's etcd service. The CA, the data and the member's ID stay.

import { posix } from 'node:path';
import { waitForEtcdMember } from '../../../kube/api/waits.ts';
import { etcdctlPath } from '../../../kube/etcd/etcdctl.ts';
import {
  account,
  caFiles,
  etcdBinary,
  memberFiles,
  memberMarker,
  pkiFolder,
} from '../../../kube/etcd/external/paths.ts';
import { localEtcdctl } from '../../../kube/etcd/external/peers.ts';
import { transferLeadership } from '../../../kube/etcd/member-changes.ts';
import { command, file, sh } from '../../../lib/index.ts';
import { rootFile } from '../../../lib/internal.ts';
import { etcd } from '../../../roles/etcd/index.ts';
import { kubespray, readEtcdEnv } from '../kubespray.ts';
import { type Conversion, keptAside, previewed, restoreOnFailure } from './steps.ts';

/** Copies the certificates to where konverge's probes and the role etcd-client look for them. etcd is not affected. */
export async function copyEtcdCertificates({ context, survey }: Conversion): Promise<void> {
  const env = readEtcdEnv(survey);
  const ca = env.get('trusted-ca-file');
  if (ca === undefined) return;
  await context.ensure(
    command('certificates of etcd', {
      what: `copy from ${posix.dirname(ca)} to ${pkiFolder}`,
      unless: sh`[ -s ${caFiles.certFile} ]`,
      run: sh`mkdir -p ${pkiFolder} && install -m 600 ${ca.replace(/\.pem$/, '-key.pem')} ${caFiles.keyFile} &&
install -m 600 ${env.get('key-file') ?? ''} ${memberFiles.keyFile} &&
install -m 644 ${env.get('cert-file') ?? ''} ${memberFiles.certFile} &&
install -m 644 ${ca} ${caFiles.certFile}`,
    }),
  );
}

const dropIn = '/etc/systemd/system/etcd.service.d/konverge-adopt.conf';

export async function convertEtcd(conversion: Conversion): Promise<void> {
  const { context, host, vars, survey } = conversion;
  const name = readEtcdEnv(survey).get('name');
  if (name === undefined) return;

  const { ensure } = context;
  const etcdctl = localEtcdctl(host.address);
  const healthy = waitForEtcdMember(host, etcdctl, 'journalctl -u etcd');
  const changes = [
    `restart etcd as the user ${account}`,
    'replace the programs, the unit and the member certificate',
    { path: 'member name', from: name, to: host.name },
  ];

  await ensure(keptAside('etcd', [kubespray.etcdEnv, '/etc/systemd/system/etcd.service', etcdBinary, etcdctlPath]));
  await previewed(conversion, 'etcd', changes, async () => {
    await ensure(healthy, transferLeadership(name, etcdctl));
    await restoreOnFailure(conversion, { name: 'etcd', unit: 'etcd.service', undo: sh`rm -f ${dropIn}` }, async () => {
      // The old process creates files as root until it has stopped.
      const content = `[Service]\nExecStartPre=-+/bin/chown -R -H ${account}:${account} ${host.vars.etcd.dataDir}\n`;
      await ensure(
        file(dropIn, { ...rootFile, content }),
        command('etcd member marker', {
          unless: sh`[ -e ${memberMarker} ]`,
          run: sh`mkdir -p ${posix.dirname(memberMarker)} && install -m 644 /dev/null ${memberMarker}`,
        }),
      );
      await context.use(etcd(vars.etcd(host)));
      await ensure(healthy);
    });

    await ensure(
      command('previous settings of etcd', {
        what: `remove ${kubespray.etcdEnv}`,
        unless: sh`[ ! -e ${kubespray.etcdEnv} ]`,
        run: sh`rm -f ${dropIn} && systemctl daemon-reload && rm -f ${kubespray.etcdEnv}`,
      }),
    );
  });
}
