import { sh } from '../../lib/index.ts';
import type { StartCommand } from '../../lib/internal.ts';

const exceptions = new Map<string, StartCommand>([
  ['containerd-shim-runc-v2', (path) => sh`${path} -v`],
  // On arm64, etcd 3.4 exits without this variable, before it reads its flags.
  ['etcd', (path) => sh`env ETCD_UNSUPPORTED_ARCH=arm64 ${path} --version`],
  ['etcdctl', (path) => sh`${path} version`],
  ['etcdutl', (path) => sh`${path} --help`],
  ['helm', (path) => sh`${path} version`],
]);

/** Starts a program of a release without any effect. A CNI plugin prints its version whenever CNI_COMMAND is not set. */
export const startProgram: StartCommand = (path, name) => exceptions.get(name)?.(path, name) ?? sh`${path} --version`;
