import { type AnyResource, file } from '../../lib/index.ts';
import type { Port } from '../../lib/kubernetes/internal.ts';

/** A service of firewalld's that is all of these ports and IP protocols, firewalld.service(5). */
export function opened(name: string, ports: readonly Port[]): AnyResource {
  const elements = ports.map(({ what, owner = 'the network plugin' }) => {
    const [port, protocol] = what.split('/');
    const element =
      protocol === undefined ? `<protocol value="${what}"/>` : `<port port="${port}" protocol="${protocol}"/>`;
    return `  ${element} <!-- ${owner} -->\n`;
  });
  return file(`/etc/firewalld/services/${name}.xml`, {
    content: `<?xml version="1.0" encoding="utf-8"?>
<service>
  <short>${name}</short>
  <description>What this host of the Kubernetes cluster is asked for. Written by konverge; changes are lost.</description>
${elements.join('')}</service>
`,
  });
}
