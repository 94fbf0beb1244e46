export const proxyFile = '/etc/buildkit/konverge-proxy.env';
export const unitPath = '/etc/systemd/system/buildkit.service';
