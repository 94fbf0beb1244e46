export const proxyFile = '/etc/buildkit/konverge-proxy.env';
export const unitName = 'buildkit.service';
export const unitPath = `/etc/systemd/system/${unitName}`;
