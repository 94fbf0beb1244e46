import { lab, ssh } from '../e2e/site.ts';
import { containerHosts } from '../lab/layout.ts';
import { addressIn, type Shape } from '../lab/shape.ts';

/** A load balancer that konverge does not manage: haproxy on a spare host, as its own unit. */

const host = 'xn05';
const unit = 'external-haproxy';

export const balancerAddress = containerHosts[host].address;

const configuration = (shape: Shape, port: number, retries: boolean): string => `
global
  maxconn 2000
defaults
  mode tcp
  ${retries ? 'option redispatch 1' : ''}
  timeout connect 2s
  timeout client 1h
  timeout server 1h
listen api
  bind ${balancerAddress}:${port}
  option httpchk GET /readyz
  default-server check check-ssl verify none inter 2s fall 3 rise 2
${shape.controlPlane.map((name) => `  server ${name} ${addressIn(shape, name)}:6443`).join('\n')}
`;

export function stopBalancer(): void {
  ssh(host, `systemctl stop ${unit} 2>/dev/null || :`);
}

/** Starts haproxy in front of the control-plane nodes. It checks /readyz, and by default does not retry on another server. */
export function startBalancer(shape: Shape, port: number, { retries = false } = {}): void {
  lab('start', host);
  stopBalancer();
  ssh(host, 'command -v haproxy || { apt-get -qq update && apt-get -qq install -y haproxy; }');
  const start = `systemd-run --quiet --collect --unit=${unit} haproxy -db -f /run/${unit}.cfg`;
  ssh(
    host,
    `cat >/run/${unit}.cfg && haproxy -c -q -f /run/${unit}.cfg && ${start}`,
    configuration(shape, port, retries),
  );
}
