import { type AnyResource, file } from '../../lib/index.ts';

export const networkdDropIn = '/etc/systemd/networkd.conf.d/90-konverge.conf';

/**
 * By default, systemd-networkd deletes the routes and rules of the network plugin when it starts: networkd.conf(5). It
 * reads this file first, so it needs no restart.
 */
export const foreignRoutesKept = (): AnyResource =>
  file(networkdDropIn, { content: '[Network]\nManageForeignRoutes=no\nManageForeignRoutingPolicyRules=no\n' });
