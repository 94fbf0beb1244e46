export const address = 'unix:///run/buildkit/buildkitd.sock';
export const configPath = '/etc/buildkit/buildkitd.toml';
export const proxyFile = '/etc/buildkit/konverge-proxy.env';
export const unitName = 'buildkit.service';
export const unitPath = `/etc/systemd/system/${unitName}`;
