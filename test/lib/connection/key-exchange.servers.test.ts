import { mkdtempDisposableSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { condaEnvironment } from '../../support/conda.ts';
import { startSshd } from '../../support/sshd.ts';
import { logIn } from './key-setup.ts';

const mlKem = 'mlkem768x25519-sha256';
// conda-forge's sshd needs /var/empty, which Debian lacks.
const withEmptyFolder = 'mount -t tmpfs -o mode=755 none /var && mkdir /var/empty && exec "$@"';
const wrap = ['unshare', '--mount', 'sh', '-c', withEmptyFolder, 'sh'];

test.each([
  ['', mlKem],
  [`KexAlgorithms ${mlKem}`, mlKem],
  [`KexAlgorithms -${mlKem}`, 'curve25519-sha256'],
])('with OpenSSH 10 and the ssh_config %j, node-ssh negotiates %s', async (lines, expected) => {
  const programs = join(condaEnvironment('openssh-10', ['openssh=10']), 'bin');
  vi.stubEnv('PATH', [programs, process.env['PATH']].join(delimiter));
  onTestFinished(() => void vi.unstubAllEnvs());

  using folder = mkdtempDisposableSync(join(tmpdir(), 'konverge-kex-'));
  const log = join(folder.path, 'sshd.log');
  const config = `KexAlgorithms curve25519-sha256,${mlKem}\nLogLevel DEBUG1`;
  const sshd = await startSshd({ program: join(programs, 'sshd'), config, log, wrap });
  onTestFinished(() => sshd.remove());

  expect(await logIn(sshd, lines, { identity: sshd.key })).toMatchObject({ transport: 'node-ssh' });
  expect(readFileSync(log, 'utf8').match(/(?<=kex: algorithm: )\S+/g)).toEqual([expected]);
});
