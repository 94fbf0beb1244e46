import { type Script, sh } from '../../lib/index.ts';
import { type ClusterSettings, stackedEtcdDataDir } from './settings.ts';

/**
 * Sets the positional parameters to a kubeadm flag if the etcd directory is a new file system that holds only
 * lost+found, which kubeadm rejects as not empty. Otherwise it clears them.
 */
export function allowLostAndFound(settings: ClusterSettings): Script {
  const dataDir = stackedEtcdDataDir(settings);
  if (dataDir === undefined) return sh`set --`;
  const flag = `--ignore-preflight-errors=DirAvailable-${dataDir.replaceAll('/', '-')}`;
  return sh`set --; [ "$(ls -A ${dataDir} 2>/dev/null)" != lost+found ] || set -- ${flag}`;
}
