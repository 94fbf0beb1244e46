const under = (parent: string, names: string): readonly string[] => names.split(' ').map((name) => `${parent}/${name}`);

/**
 * Directories that exist on every machine and are shared by many programs, so their owner and mode must not change.
 * Sources: hier(7), file-hierarchy(7) and the base packages of the distributions.
 */
export const systemDirectories: ReadonlySet<string> = new Set([
  '/',
  ...under('', 'bin boot dev etc home lib lib32 lib64 libx32 media mnt opt proc root run sbin srv sys tmp usr var'),
  ...under('/etc', 'apt default dnf pam.d pki profile.d security selinux ssh ssl sudoers.d sysconfig sysctl.d'),
  ...under('/etc', 'systemd systemd/system yum.repos.d'),
  ...under('/usr', 'bin games include lib lib32 lib64 libexec libx32 local sbin share src'),
  ...under('/usr/local', 'bin etc games include lib lib64 libexec sbin share src'),
  ...under('/var', 'cache lib local lock log mail opt run spool tmp'),
  ...under('/var/lib', 'apt dpkg misc rpm systemd'),
]);

/** Trees that are cleared at boot or by age, or that hold the distribution's binaries and configuration. */
const unsuitableForData =
  /^\/(bin|boot|dev|etc|lib\w*|proc|run|sbin|sys|tmp|usr|var\/(run|lock|tmp|cache|log|spool))(\/|$)/;

/** Directories of users or other programs, whose owner must not change. */
const ownedByOthers = /^\/(home\/[^/]+|root\/\..*|var\/lib\/(containerd|kubelet|docker|cni|calico|chrony)(\/.*)?)$/;

/** Conventional data directories inside those trees, which belong to etcd alone. */
const etcdDirectories = /^\/(usr\/local|home)\/etcd[\w.-]*(\/|$)/;

/** Returns the reason why a role must not take over the owner, mode and contents of `path`, or undefined if it may. */
export function checkDedicatedDirectory(path: string): string | undefined {
  const parts = path.split('/').filter((part) => part !== '' && part !== '.');
  if (parts.includes('..')) return "contains '..'";
  const normalized = `/${parts.join('/')}`;
  if (etcdDirectories.test(normalized)) return undefined;
  if (systemDirectories.has(normalized) || unsuitableForData.test(normalized))
    return `${normalized} is a system directory`;
  return ownedByOthers.test(normalized) ? `${normalized} belongs to a user or another program` : undefined;
}
