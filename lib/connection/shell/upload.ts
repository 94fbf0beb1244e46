import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { badInput, commandFailed } from '../../core/errors.ts';
import type { CommandResult } from '../../resources/contract.ts';
import { type Script, sh } from '../../script/sh.ts';
import type { StdinSource } from './shell.ts';

export interface Upload {
  readonly script: Script;
  readonly source: StdinSource;
  /** Throws CommandFailed unless the remote file has the checksum of the bytes that were sent. */
  check(result: CommandResult | undefined): void;
}

/** Prepares an upload through the root shell, which needs no SFTP, second channel or staging directory. */
export async function prepareUpload(host: string, localPath: string, remotePath: string): Promise<Upload> {
  const { size } = await stat(localPath).catch((cause: unknown) => {
    throw badInput(`cannot read the file to upload: ${localPath}`, {
      cause,
      place: { host },
      fix: 'check that the file exists and is readable',
    });
  });
  const hash = createHash('sha256');
  const chunks = async function* (): AsyncGenerator<Buffer> {
    for await (const chunk of createReadStream(localPath, { highWaterMark: 256 * 1024 })) {
      if (!Buffer.isBuffer(chunk)) throw new TypeError('expected a Buffer chunk');
      hash.update(chunk);
      yield chunk;
    }
  };
  const check = (result: CommandResult | undefined): void => {
    if (result?.code !== 0) {
      throw commandFailed(`${host}: cannot write ${remotePath}`, {
        place: { host },
        said: result?.stderr.toString('utf8').trim() ?? '',
        fix: 'check free space and mount options on the host: df -h; findmnt -T PATH',
      });
    }
    if (result.stdout.toString('latin1').startsWith(hash.digest('hex'))) return;
    throw commandFailed(`${host}: checksum mismatch after uploading ${remotePath}`, {
      place: { host },
      fix: 'run the command again; if the error persists, check the disk and memory of the host',
    });
  };
  // Remove the destination first, because it could be a symlink planted by another user.
  const script = sh`umask 077
rm -f -- ${remotePath} && cat >${remotePath} && sha256sum <${remotePath}`;
  return { script, source: { size, chunks: chunks() }, check };
}

export function bufferToSource(bytes: Buffer): StdinSource {
  const chunkSize = 256 * 1024;
  const chunks = async function* (): AsyncGenerator<Buffer> {
    for (let at = 0; at < bytes.length; at += chunkSize) yield bytes.subarray(at, at + chunkSize);
  };
  return { size: bytes.length, chunks: chunks() };
}
