// A lab host with the packages of a web server, behind a slow link.
import { lab, ssh } from '../../e2e/site.ts';
import type { ContainerName } from '../../lab/layout.ts';
import { type LinkedHost, linkHost } from '../linked-host.ts';
import { addedPaths, changedPaths, packages } from './web-role.ts';

export const roundTripMs = 50;

export interface WebHost extends LinkedHost {
  /** Undoes the role. Its packages stay installed, and their services run. */
  undo(): void;
}

export async function startWebHost(work: string, name: ContainerName): Promise<WebHost> {
  lab('reset', name);
  ssh(name, `apt-get -q update && DEBIAN_FRONTEND=noninteractive apt-get -qy install python3 ${packages.join(' ')}`);
  ssh(name, `tar -cPf /root/packaged.tar ${changedPaths.join(' ')}`);

  return {
    ...(await linkHost(work, name, roundTripMs)),
    undo() {
      const paths = [...changedPaths, ...addedPaths, '/var/lib/konverge'].join(' ');
      const restart = 'systemctl reset-failed && systemctl restart nginx haproxy';
      ssh(name, `rm -rf ${paths} && tar -xPf /root/packaged.tar && ${restart}`);
    },
  };
}
