const below = (folder: string, names: string): readonly string[] => names.split(' ').map((name) => `${folder}/${name}`);

/**
 * Folders that every machine has and that many programs share, so that their owner and mode are the system's alone: hier(7),
 * file-hierarchy(7), and what the distributions' first packages bring.
 */
export const systemDirectories: ReadonlySet<string> = new Set([
  '/',
  ...below('', 'bin boot dev etc home lib lib32 lib64 libx32 media mnt opt proc root run sbin srv sys tmp usr var'),
  ...below('/etc', 'apt default dnf pam.d pki profile.d security selinux ssh ssl sudoers.d sysconfig sysctl.d'),
  ...below('/etc', 'systemd systemd/system yum.repos.d'),
  ...below('/usr', 'bin games include lib lib32 lib64 libexec libx32 local sbin share src'),
  ...below('/usr/local', 'bin etc games include lib lib64 libexec sbin share src'),
  ...below('/var', 'cache lib local lock log mail opt run spool tmp'),
  ...below('/var/lib', 'apt dpkg misc rpm systemd'),
]);

/** What a folder below these would be: emptied at boot or by age, or among programs and settings of the distribution. */
const notForData = /^\/(bin|boot|dev|etc|lib\w*|proc|run|sbin|sys|tmp|usr|var\/(run|lock|tmp|cache|log|spool))(\/|$)/;

/** Of other programs, or of people: who owns them must stay as it is. */
const ofOthers = /^\/(home\/[^/]+|root\/\..*|var\/lib\/(containerd|kubelet|docker|cni|calico|chrony)(\/.*)?)$/;

/** Why no role may make a folder its own, with owner, mode and data; undefined = it may. */
export function checkDedicatedDirectory(path: string): string | undefined {
  const parts = path.split('/').filter((part) => part !== '' && part !== '.');
  if (parts.includes('..')) return "holds '..'";
  const plain = `/${parts.join('/')}`;
  if (systemDirectories.has(plain) || notForData.test(plain)) return `${plain} is the system's`;
  return ofOthers.test(plain) ? `${plain} is somebody else's` : undefined;
}
