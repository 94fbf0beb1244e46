import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { sh } from '../../../lib/script/sh.ts';
import { condaEnvironment } from '../../support/conda.ts';
import { unpackedPackage } from '../../support/debian-package.ts';
import { containerdBinDir } from '../../support/real-containerd.ts';
import type { Machine } from './machine.ts';
import { machineWithOwnNetwork } from './own-network.ts';
import { buildImage, testImage } from './podman.ts';

/** The variables with which `docker` finds the engine of its machine. The socket is not the default one. */
export const dockerEnv = { DOCKER_HOST: 'unix:///run/engine.sock', DOCKER_CONFIG: '/srv/docker' };

/** The path of Docker's client on the machine. */
export const dockerClient = '/usr/local/bin/docker';

const settings = {
  hosts: [dockerEnv.DOCKER_HOST],
  'data-root': '/run/docker-data',
  'storage-driver': 'vfs',
  'cgroup-parent': '/konverge-test',
  'exec-opts': ['native.cgroupdriver=cgroupfs'],
  iptables: false,
};

/** Returns the path of conda-forge's Docker Compose. */
export const dockerCompose = (version = '2.40.1'): string =>
  join(condaEnvironment(`docker-compose-${version}`, [`docker-compose=${version}`]), 'bin/docker-compose');

/** A machine with Debian's Docker engine, which has its own socket, data and network, Docker Compose, and `testImage`. */
export async function dockerMachine(composeVersion?: string): Promise<Machine> {
  const root = unpackedPackage('docker.io');
  const plugin = dockerCompose(composeVersion);
  // containerd creates a directory in /opt.
  const host = await machineWithOwnNetwork(['/opt', '/usr/local/bin']);
  // Kernel modules are not part of a namespace.
  await host.stub('modprobe', 'exit 1');
  await host.put('/etc/docker/daemon.json', JSON.stringify(settings));
  const pid = await host.sh(sh`mkdir -p ${dockerEnv.DOCKER_CONFIG}/cli-plugins
ln -s ${plugin} ${dockerEnv.DOCKER_CONFIG}/cli-plugins/
ln -s ${root}/usr/bin/docker ${dockerClient}
PATH=$PATH:${root}/usr/sbin:${containerdBinDir()} dockerd >/run/dockerd.log 2>&1 & echo $!`);
  const withEngine = machineWith(host);
  // The engine stops its containers and its containerd.
  onTestFinished(async () => {
    await host.sh(sh`kill ${pid}; while [ -e /run/docker.pid ]; do sleep 0.1; done`);
  });
  await withEngine.sh(sh`until docker version >/dev/null 2>&1; do
  kill -0 ${pid} || { cat /run/dockerd.log >&2; exit 1; }
  sleep 0.2
done
${buildImage} | docker import - ${testImage}`);
  return withEngine;
}

/** Only the test's own scripts get `dockerEnv`. A resource needs it as its option `env`. */
const machineWith = (host: Machine): Machine => ({
  ...host,
  sh: (script) =>
    host.sh(sh`export DOCKER_HOST=${dockerEnv.DOCKER_HOST} DOCKER_CONFIG=${dockerEnv.DOCKER_CONFIG}; ${script}`),
});

/** Runs its arguments with a relay to the engine, which starts `true` before each request that changes something. */
export const countRequests = `#!/usr/bin/python3
import os, socket, subprocess, sys, threading
path, lock = "/run/counting.sock", threading.Lock()
def copy(source, target):
    while data := source.recv(65536):
        if data.startswith((b"POST /", b"DELETE /")):
            with lock:
                subprocess.run(["true"])
        target.sendall(data)
    target.shutdown(socket.SHUT_WR)
def serve():
    while True:
        client, engine = server.accept()[0], socket.socket(socket.AF_UNIX)
        engine.connect(os.environ["DOCKER_HOST"].removeprefix("unix://"))
        for pair in (client, engine), (engine, client):
            threading.Thread(target=copy, args=pair, daemon=True).start()
server = socket.socket(socket.AF_UNIX)
server.bind(path + ".new"); server.listen(); os.rename(path + ".new", path)
threading.Thread(target=serve, daemon=True).start()
os._exit(subprocess.run(sys.argv[1:], env={**os.environ, "DOCKER_HOST": "unix://" + path}).returncode)
`;
